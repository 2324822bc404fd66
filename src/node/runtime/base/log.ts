/** The journald levels that a node uses. */
export type LogLevel = "debug" | "info" | "warning" | "error";

export type LogFields = Readonly<Record<string, string | number | boolean>>;

/** Writes one event as one line: a name and its fields. */
export type Log = (level: LogLevel, event: string, fields: LogFields) => void;

export const LOG_LEVELS = ["debug", "info", "warning", "error"] as const satisfies readonly LogLevel[];

export const LOG_FORMATS = ["text", "json"] as const;
