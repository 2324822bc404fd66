import { readFileSync } from "node:fs";
import { devNull } from "node:os";
import { durationMs } from "../../../core/base/text/duration.ts";
import { SECRET_NAME } from "../../../system/text/connection-string.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

/** The packaged backup has no home directory. */
const SYSTEM_CONFIG = "/etc/kvd/rclone.conf";
/** `NAME:PATH` or `:BACKEND:PATH`. Parameters may follow the name, as in `:s3,endpoint='http://host':bucket`. */
const ADDRESS =
  /^(:?[\p{L}\p{N}_][\p{L}\p{N}_.+@ -]*)((?:,\w+(?:=(?:(?:'[^']*')+|(?:"[^"]*")+|[^,:'"]*))?)*):(?!\/\/)(\P{Cc}*)$/u;
const SECRET_SETTING = new RegExp(`${SECRET_NAME}[ \\t]*[=:][ \\t]*(?:'([^']*)'|"([^"]*)"|(.*))`, "i");
/** These would change rclone's output, log credentials, or skip transfers without an error. */
const IGNORED_VARIABLE = /^RCLONE_(?:VERBOSE|QUIET|PROGRESS|SYSLOG|DRY_RUN|INTERACTIVE|DUMP.*|LOG_.*)$/;
/** Filters would hide generations from a restore. */
const FILTER_VARIABLE = /^RCLONE_(?:INCLUDE|EXCLUDE|FILTER|FILES_FROM|M(?:IN|AX)_(?:AGE|SIZE|DEPTH))/;
/** rclone gets the address as an alias in its environment, because every user can read a command line. */
export const ALIAS = "kvdbackupalias:";

/** Whether the text is meant as a remote, even if it is malformed. */
export function looksRemote(text: string): boolean {
  return ADDRESS.test(text) || /^(?::\w+,|[^/]+,\w+=)/.test(text);
}

/** The address without its parameters, which may be credentials. Undefined if it is malformed. */
export function publicAddress(address: string): string | undefined {
  const [, name, , path = ""] = ADDRESS.exec(address) ?? [];
  // An unquoted colon in a parameter turns the remaining parameters into the path.
  return name === undefined || /,\w+=/.test(path) ? undefined : `${name}:${path.replace(/(?<=.)\/+$/, "")}`;
}

/** The environment for rclone. Users can override each of these defaults. */
export function rcloneEnvironment(address: string, inherited: Environment): Environment {
  const { HOME: home, XDG_CONFIG_HOME: base = `${home}/.config` } = inherited;
  const own = home === undefined ? [] : [`${base}/rclone/rclone.conf`, `${home}/.rclone.conf`];
  const config =
    inherited["RCLONE_CONFIG"] ?? [...own, SYSTEM_CONFIG].find((path) => textOf(path) !== "") ?? devNull;
  return {
    RCLONE_CONFIG: config,
    // With rclone's 1m, 5m and 10 attempts, a dead server would go unreported for most of an hour.
    RCLONE_CONTIMEOUT: "15s",
    RCLONE_TIMEOUT: "1m",
    RCLONE_LOW_LEVEL_RETRIES: "3",
    // Under --no-check-dest, a retry would repeat the whole batch. kvd retries only the missing files.
    RCLONE_RETRIES: "1",
    // Most files are tiny, so latency limits the throughput.
    RCLONE_TRANSFERS: "16",
    // Reading an upload back needs s3:GetObjectVersion in a versioned bucket. The server still verifies Content-MD5.
    RCLONE_S3_NO_HEAD: "true",
    // Otherwise every call probes the server for hash commands, and spends seconds trying to save them in a read-only file.
    ...(!textOf(config).includes("sum_command") && { RCLONE_SFTP_SHELL_TYPE: "none" }),
    ...Object.fromEntries(
      Object.entries(inherited).filter(
        ([name]) => !IGNORED_VARIABLE.test(name) && !FILTER_VARIABLE.test(name),
      ),
    ),
    RCLONE_CONFIG_KVDBACKUPALIAS_TYPE: "alias",
    RCLONE_CONFIG_KVDBACKUPALIAS_REMOTE: address,
  };
}

/** How long a call may make no progress. rclone's own idle timeout comes first, because its error says more. */
export function stallMsOf({ RCLONE_TIMEOUT: timeout = "" }: Environment): number {
  // A longer timer would overflow, and fire immediately.
  return Math.min(2 * (durationMs(timeout) || 60_000), 2 ** 31 - 1);
}

/** Says where rclone looks for remotes. */
export function configAdvice({ RCLONE_CONFIG: path }: Environment): string {
  return path === devNull
    ? `user ${process.geteuid?.()} has no readable rclone configuration, such as ${SYSTEM_CONFIG}`
    : `rclone's configuration is ${path}`;
}

/** Redacts a message from rclone, which may quote its settings, a signed URL or a server's reply. */
export function withoutCredentials(message: string, address: string, environment: Environment): string {
  const settings = [
    ...(ADDRESS.exec(address)?.[2]?.match(/(?:'[^']*'|"[^"]*"|[^,])+/g) ?? []),
    ...Object.entries(environment).map(([name, value]) => `${name}=${value}`),
    ...textOf(environment["RCLONE_CONFIG"] ?? devNull).split("\n"),
  ];
  return settings
    .map((setting) => SECRET_SETTING.exec(setting)?.slice(1).join("").trim() ?? "")
    .filter((secret) => secret.length > 3)
    .sort((one, other) => other.length - one.length)
    .reduce((text, secret) => text.replaceAll(secret, "***"), message)
    .replaceAll(/(?<=:\/\/)[^\s/]+(?=@)|(?<=:\/\/[^\s?]+\?)[^\s"]+|(?<=could not parse line: ).*/g, "***");
}

function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
