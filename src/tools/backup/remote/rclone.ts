import { spawn, spawnSync } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { present } from "../../../core/base/assert.ts";
import { localError, usageError } from "../../../core/base/program-error.ts";
import { DESCRIPTORS } from "../../../system/files/descriptors.ts";
import { showDuration } from "../../../system/text/duration.ts";
import { printable } from "../../../system/text/key-text.ts";
import { recordName } from "../format/backup-directory.ts";
import { isGenerationName } from "../format/series.ts";
import { deniedGenerations, diagnose, errorsIn } from "./rclone-errors.ts";
import {
  ALIAS,
  type Environment,
  publicAddress,
  rcloneEnvironment,
  stallMsOf,
  withoutCredentials,
} from "./rclone-settings.ts";
import { Watchdog } from "./rclone-watchdog.ts";
import { type Listing, type Remote, RemoteRefusal } from "./remote.ts";

const COMMON = [
  // The log is parsed for the cause of a failure.
  "--use-json-log",
  "--log-level=ERROR",
  // Standard input has the paths, so an encrypted configuration must fail instead of prompting.
  "--ask-password=false",
  // kvd ignores modification times, and on S3 the exact one costs a request per file.
  "--use-server-modtime",
];
const LIST = ["lsf", "--recursive", "--files-only", "--format=sp"];
/** Keeps rclone out of other directories, which may be huge or unreadable, like lost+found. */
const ONLY_GENERATIONS = ["--max-depth=2", "--include=/[0-9]*-[0-9]*T[0-9]*Z/*"];
const COPY = [
  "copy",
  // The caller knows what is missing, and a leftover of the same size must be replaced.
  "--no-check-dest",
  // With several streams, a file can have its final size before it is complete.
  "--multi-thread-streams=0",
  // Read-ahead would take up to 16 MiB for each transfer.
  "--buffer-size=0",
];
// Readers verify each file's SHA-256 themselves, and ignore its modification time.
const DOWNLOAD = [...COPY, "--ignore-checksum", "--local-no-set-modtime", ALIAS, "LOCAL"];
// A provider's checksum dates from the upload, so only the bytes show later damage.
const COMPARE = ["check", "--download", "--combined=-", "--buffer-size=0", "LOCAL", ALIAS];
/** Statistics for the watchdog and the progress bar, at a level that is logged. */
const PROGRESS = ["--stats=250ms", "--stats-log-level=ERROR", "--stats-one-line"];
/** rclone's default number of concurrent lookups. */
const CHECKERS = 8;
/** The code with which spawnSync reports its timeout. */
const STALLED = "ETIMEDOUT";
const DIRECTORY_NOT_FOUND = 3;
const LOG_CHARACTERS_MAX = 100_000;

/** One run of rclone. The word LOCAL in `words` stands for the directory `local`. */
interface Call {
  readonly words: readonly string[];
  readonly paths?: readonly string[];
  readonly local?: string;
  /** Looks up each path, however many there are. */
  readonly avoidsListing?: boolean;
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
  /** A synchronous download has a fixed time, which a slow listing would use up on every attempt. */
  #hasTimedOut = false;

  /** `source` is the directory to upload from. Throws a usage error for a malformed address. */
  constructor(address: string, environment: Environment, source?: string) {
    this.name = remoteName(address);
    this.#address = address;
    this.#environment = environment;
    this.#source = source;
  }

  async list(generation: string | undefined, signal: AbortSignal): Promise<Listing> {
    if (generation !== undefined)
      return this.#listing(
        await this.#run({ words: [...LIST, "--max-depth=1", ALIAS + generation] }, signal),
        `${generation}/`,
      );
    const outcome = await this.#run({ words: [...LIST, ...ONLY_GENERATIONS, ALIAS] }, signal);
    const isFinished = outcome.status !== null && outcome.stderr.length < LOG_CHARACTERS_MAX;
    const denied = isFinished ? deniedGenerations(outcome.stderr) : [];
    if (denied.length === 0) return this.#listing(outcome, "");
    // Such a generation may be the newest, so readers must see it, and fail to download its first record.
    const records = denied.map((name) => [`${name}/${recordName(0)}`, 1] as const);
    return new Map([...records, ...this.#listing({ ...outcome, status: 0 }, "")]);
  }

  async generations(signal: AbortSignal): Promise<readonly string[]> {
    const outcome = await this.#run({ words: ["lsf", "--dirs-only", ALIAS] }, signal);
    this.#check("list", outcome);
    return outcome.stdout.split("/\n").filter(isGenerationName);
  }

  async probe(paths: readonly string[], signal: AbortSignal): Promise<void> {
    this.#check("download from", await this.#run({ words: ["cat", "--head=1", ALIAS], paths }, signal));
  }

  async find(paths: readonly string[], signal: AbortSignal): Promise<Listing> {
    return this.#listing(await this.#run({ words: [...LIST, ALIAS], paths }, signal), "");
  }

  async differing(paths: readonly string[], signal: AbortSignal): Promise<readonly string[]> {
    const local = present(this.#source, "a comparison has a source");
    const outcome = await this.#run({ words: COMPARE, paths, local }, signal);
    const differing = outcome.stdout.match(/(?<=^\* ).+$/gm) ?? [];
    if (differing.length === 0) this.#check("download from", outcome);
    return differing;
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
  async removeGeneration(generation: string, signal: AbortSignal): Promise<void> {
    await this.#run({ words: ["rmdir", ALIAS + generation] }, signal);
  }

  async download(
    paths: readonly string[],
    to: string,
    signal: AbortSignal,
    onBytes?: (bytes: number) => void,
  ): Promise<void> {
    const call = { words: DOWNLOAD, paths, local: to, onBytes };
    this.#check("download from", await this.#run(call, signal));
  }

  downloadSync(paths: readonly string[], to: string): void {
    const call = { words: DOWNLOAD, paths, local: to, avoidsListing: this.#hasTimedOut };
    const outcome = this.#start(call, (words, options) =>
      spawnSync("rclone", words, {
        ...options,
        input: paths.join("\n"),
        encoding: "utf8",
        timeout: stallMsOf(this.#environment),
        killSignal: "SIGKILL",
      }),
    );
    const { error }: Outcome = outcome;
    this.#hasTimedOut ||= error?.code === STALLED;
    this.#check("download from", outcome);
  }

  async #run(call: Call, signal: AbortSignal): Promise<Outcome> {
    const outcome = await this.#attempt(call, signal);
    if (outcome.error?.code === STALLED) return this.#attempt(call, signal);
    const { AWS_CA_BUNDLE: bundle, ...others } = this.#environment;
    if (!bundle || !outcome.stderr.includes("LoadCustomCABundleError")) return outcome;
    // rclone 1.60 cannot open an S3 remote while this variable is set, but its own setting has the same effect.
    this.#environment = { RCLONE_CA_CERT: bundle, ...others };
    return this.#run(call, signal);
  }

  async #attempt(call: Call, signal: AbortSignal): Promise<Outcome> {
    signal.throwIfAborted();
    let [stdout, stderr] = ["", ""];
    if (call.paths?.length === 0) return { status: 0, stdout, stderr };
    const child = this.#start(call, (words, options) =>
      spawn("rclone", [...words, ...PROGRESS], { ...options, signal, killSignal: "SIGKILL" }),
    );
    let error: Error | undefined;
    child.on("error", (cause) => {
      error = cause;
      // A wrapper script's children would keep the pipes open.
      for (const stream of child.stdio) stream?.destroy();
    });
    const watchdog = new Watchdog(child.pid, stallMsOf(this.#environment), () => {
      child.kill("SIGKILL");
      child.emit("error", Object.assign(new Error("stalled"), { code: STALLED }));
    });
    // If rclone exits before it has read the paths, its exit code tells why.
    child.stdin?.on("error", () => undefined).end(call.paths?.join("\n"));
    child.stdout?.setEncoding("utf8").on("data", (text: string) => {
      stdout += text;
      watchdog.onProgress();
    });
    if (child.stderr)
      createInterface(child.stderr).on("line", (line) => {
        watchdog.onLog(line);
        const bytes = /"stats":\{"bytes":(\d+)/.exec(line)?.[1];
        if (bytes !== undefined) call.onBytes?.(Number(bytes));
        else if (stderr.length < LOG_CHARACTERS_MAX) stderr += `${line}\n`;
      });
    const status = await new Promise<number | null>((done) => child.on("close", done));
    watchdog.stop();
    signal.throwIfAborted();
    return { status, stdout, stderr, error };
  }

  #start<Child>(
    { words, paths, local = "", avoidsListing = false }: Call,
    start: (words: string[], options: { env: Environment; stdio: ("pipe" | number)[] }) => Child,
  ): Child {
    // A path through one of this process's descriptors means nothing to a child.
    const passed = local.startsWith(DESCRIPTORS) ? [openSync(local, "r")] : [];
    const directory = passed.length > 0 ? `${DESCRIPTORS}/3` : resolve(local);
    const all = [...words.map((word) => (word === "LOCAL" ? directory : word)), ...COMMON];
    if (paths !== undefined) {
      // Lookups save listing a generation. But one that fails cancels the other files, which a download cannot accept,
      // and rclone before 1.63 deadlocks if paths are left when each of its checkers has failed.
      const looksUp =
        words !== DOWNLOAD && paths.length <= (Number(this.#environment["RCLONE_CHECKERS"]) || CHECKERS);
      all.push("--files-from-raw=-", `--no-traverse=${avoidsListing || looksUp}`);
    }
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
    const ending =
      error?.code === STALLED
        ? `rclone made no progress for ${showDuration(stallMsOf(environment))}, and was stopped`
        : (error?.message ?? `rclone exited with ${status ?? "a signal"}`);
    const said = errorsIn(stderr ?? "")[0]?.message ?? ending;
    const why = withoutCredentials(said, this.#address, environment).replaceAll(ALIAS, `${this.name}/`);
    const { advice, isRefusal } = diagnose(why, environment);
    const message = `${failed}: ${printable(why.replaceAll(/\s+/g, " ").trim())}; ${advice}`;
    throw isRefusal ? new RemoteRefusal(message) : localError("remote", message);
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
