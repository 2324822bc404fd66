/** The formats that `import` reads. `export` writes `jsonl`. */
export const IMPORT_FORMATS = [
  "jsonl",
  "json",
  "consul",
  "etcd",
  "csv",
  "redis",
  "env",
  "properties",
] as const;
export type ImportFormat = (typeof IMPORT_FORMATS)[number];

/** The formats whose input consists of JSON records. */
export type RecordFormat = Extract<ImportFormat, "jsonl" | "json" | "consul" | "etcd">;

const FILE_NAMES: readonly (readonly [RegExp, ImportFormat])[] = [
  [/\.json$/i, "json"],
  [/\.[ct]sv$/i, "csv"],
  [/\.properties$/i, "properties"],
  [/\.(?:jsonl|ndjson)$/i, "jsonl"],
  // Also `.env.production`.
  [/\.env$|(?:^|[/\\])\.env\.[^/\\]+$/i, "env"],
];

/** The format that a file's extension stands for, or else `jsonl`. */
export function formatOfFile(path: string): ImportFormat {
  return FILE_NAMES.find(([name]) => name.test(path))?.[1] ?? "jsonl";
}
