import { spawn, spawnSync } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { present } from "../../../core/base/assert.ts";
import { localError, usageError } from "../../../core/base/program-error.ts";
import { DESCRIPTORS } from "../../../system/files/descriptors.ts";
import { printable } from "../../../system/text/key-text.ts";
import {
  ALIAS,
  configAdvice,
  type Environment,
  publicAddress,
  rcloneEnvironment,
  withoutCredentials,
} from "./rclone-settings.ts";
import type { Listing, Remote } from "./remote.ts";

const COMMON = ["--use-json-log", "--log-level=ERROR", "--ask-password=false", "--use-server-modtime"];
const LIST = ["lsf", "--recursive", "--files-only", "--format=sp"];
// With several streams, a file can have its final size before it is complete.
const COPY = ["copy", "--no-check-dest", "--multi-thread-streams=0", "--buffer-size=0"];
// Readers verify each file's SHA-256 themselves.
const DOWNLOAD = [...COPY, "--ignore-checksum", "--local-no-set-modtime", ALIAS];
const PROGRESS = ["--stats=250ms", "--stats-log-level=ERROR", "--stats-one-line"];
/** For more files than this, listing their generation is cheaper than a request for each. */
const LOOKUPS_MAX = 100;
const DIRECTORY_NOT_FOUND = 3;
const LOG_CHARACTERS_MAX = 10_000;

/** One run of rclone. The word LOCAL in `words` stands for the directory `local`. */
interface Call {
  readonly words: readonly string[];
  readonly paths?: readonly string[];
  readonly local?: string;
  readonly onBytes?: ((bytes: number) => void) | undefined;
}

interface Outcome {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
  readonly error?: NodeJS.ErrnoException | undefined;
}

/** A remote that is accessed through the rclone program, version 1.60 or later. */
export class Rclone implements Remote {
  readonly name: string;
  readonly #address: string;
  #environment: Environment;
  readonly #source: string | undefined;
  /** Unless told otherwise, rclone tries to create the bucket before each upload, which a restricted key may not do. */
  #mayLackBucket = false;

  /** `source` is the directory to upload from. Throws a usage error for a malformed address. */
  constructor(address: string, environment: Environment, source?: string) {
    this.name = remoteName(address);
    this.#address = address;
    this.#environment = environment;
    this.#source = source;
  }

  async list(folder: string | undefined, signal: AbortSignal): Promise<Listing> {
    const outcome = await this.#run({ words: [...LIST, "--max-depth=2", ALIAS + (folder ?? "")] }, signal);
    return this.#listing(outcome, folder === undefined ? "" : `${folder}/`);
  }

  async find(paths: readonly string[], signal: AbortSignal): Promise<Listing> {
    return this.#listing(await this.#run({ words: [...LIST, ALIAS], paths }, signal), "");
  }

  async upload(paths: readonly string[], signal: AbortSignal): Promise<void> {
    const local = present(this.#source, "an upload has a source");
    this.#check("upload to", await this.#run({ words: [...COPY, "LOCAL", ALIAS], paths, local }, signal));
  }

  async touch(path: string, signal: AbortSignal): Promise<void> {
    this.#check("upload to", await this.#run({ words: ["touch", ALIAS + path] }, signal));
  }

  async remove(paths: readonly string[], signal: AbortSignal): Promise<void> {
    this.#check("delete from", await this.#run({ words: ["delete", ALIAS], paths }, signal));
  }

  /** Ignores a failure, because an empty directory does no harm. */
  async removeFolder(folder: string, signal: AbortSignal): Promise<void> {
    await this.#run({ words: ["rmdir", ALIAS + folder] }, signal);
  }

  async download(
    paths: readonly string[],
    to: string,
    signal: AbortSignal,
    onBytes?: (bytes: number) => void,
  ): Promise<void> {
    const call = { words: [...DOWNLOAD, "LOCAL", ...PROGRESS], paths, local: to, onBytes };
    this.#check("download from", await this.#run(call, signal));
  }

  downloadSync(paths: readonly string[], to: string): void {
    const outcome = this.#start({ words: [...DOWNLOAD, "LOCAL"], paths, local: to }, (words, options) =>
      spawnSync("rclone", words, { ...options, input: paths.join("\n"), encoding: "utf8" }),
    );
    this.#check("download from", outcome);
  }

  async #run(call: Call, signal: AbortSignal): Promise<Outcome> {
    signal.throwIfAborted();
    let [stdout, stderr] = ["", ""];
    if (call.paths?.length === 0) return { status: 0, stdout, stderr };
    const child = this.#start(call, (words, options) =>
      spawn("rclone", words, { ...options, signal, killSignal: "SIGKILL" }),
    );
    let error: Error | undefined;
    child.on("error", (cause) => {
      error = cause;
      // A wrapper script's children would keep the pipes open.
      for (const stream of child.stdio) stream?.destroy();
    });
    // If rclone exits before it has read the paths, its exit code tells why.
    child.stdin?.on("error", () => undefined).end(call.paths?.join("\n"));
    child.stdout?.setEncoding("utf8").on("data", (text: string) => {
      stdout += text;
    });
    if (child.stderr)
      createInterface(child.stderr).on("line", (line) => {
        const bytes = /"stats":\{"bytes":(\d+)/.exec(line)?.[1];
        if (bytes !== undefined) call.onBytes?.(Number(bytes));
        else if (stderr.length < LOG_CHARACTERS_MAX) stderr += `${line}\n`;
      });
    const status = await new Promise<number | null>((done) => child.on("close", done));
    signal.throwIfAborted();
    const { AWS_CA_BUNDLE: bundle, ...others } = this.#environment;
    if (!bundle || !stderr.includes("LoadCustomCABundleError")) return { status, stdout, stderr, error };
    // rclone 1.60 cannot open an S3 remote while this variable is set, but its own setting has the same effect.
    this.#environment = { RCLONE_CA_CERT: bundle, ...others };
    return this.#run(call, signal);
  }

  #start<Child>(
    { words, paths, local = "" }: Call,
    start: (words: string[], options: { env: Environment; stdio: ("pipe" | number)[] }) => Child,
  ): Child {
    // A path through one of this process's descriptors means nothing to a child.
    const passed = local.startsWith(DESCRIPTORS) ? [openSync(local, "r")] : [];
    const directory = passed.length > 0 ? `${DESCRIPTORS}/3` : resolve(local);
    const all = [...words.map((word) => (word === "LOCAL" ? directory : word)), ...COMMON];
    if (paths !== undefined) all.push("--files-from-raw=-", `--no-traverse=${paths.length <= LOOKUPS_MAX}`);
    if (!this.#mayLackBucket) all.push("--s3-no-check-bucket");
    try {
      const env = rcloneEnvironment(this.#address, this.#environment);
      return start(all, { env, stdio: ["pipe", "pipe", "pipe", ...passed] });
    } finally {
      for (const descriptor of passed) closeSync(descriptor);
    }
  }

  #listing(outcome: Outcome, prefix: string): Listing {
    this.#mayLackBucket = outcome.status === DIRECTORY_NOT_FOUND && outcome.stdout === "";
    if (!this.#mayLackBucket) this.#check("list", outcome);
    const lines = outcome.stdout.matchAll(/^(\d+);(.+)$/gm);
    return new Map(Array.from(lines, ([, bytes, path]) => [prefix + path, Number(bytes)]));
  }

  #check(action: string, { status, stderr, error }: Outcome): void {
    if (status === 0) return;
    const failed = `cannot ${action} the remote '${this.name}'`;
    if (error?.code === "ENOENT")
      throw localError(
        "no_rclone",
        `${failed}: rclone is not installed, or not in PATH; on Debian, run: apt install rclone`,
      );
    const environment = rcloneEnvironment(this.#address, this.#environment);
    const said =
      firstMessage(stderr ?? "") || (error?.message ?? `rclone exited with ${status ?? "a signal"}`);
    const why = withoutCredentials(said, this.#address, environment).replaceAll(ALIAS, `${this.name}/`);
    const advice = /\b40[13]\b|denied|forbidden|signature|accesskey|authenticat/i.test(why)
      ? "check its credentials and their permissions"
      : /config file/.test(why)
        ? configAdvice(environment)
        : "check its settings, and that it is reachable";
    throw localError("remote", `${failed}: ${printable(why.replaceAll(/\s+/g, " ").trim())}; ${advice}`);
  }
}

/** The address without credentials. Throws a usage error, which does not quote the address, if it is malformed. */
export function remoteName(address: string): string {
  const name = publicAddress(address);
  if (name !== undefined) return name;
  throw usageError(
    "a remote must have rclone's form NAME:PATH, such as s3:bucket/kvd or :local:/mnt/kvd; in a connection string, quote values that contain a colon or a comma",
  );
}

/** rclone 1.60 logs fatal errors as text, even with --use-json-log. */
function firstMessage(log: string): string {
  const [line = ""] = log.trim().split("\n");
  try {
    return String(JSON.parse(line).msg);
  } catch {
    return line.replace(/^[\d/]+ [\d:]+ /, "");
  }
}
