import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { type CommandLine, startChild } from "../../test/framework/processes/processes.ts";
import { REPOSITORY } from "../../test/framework/repository.ts";
import type { Kvd } from "../systems/kvd.ts";
import { type Driver, FILLER, PATIENCE_SECONDS, sumOf, TTL_SECONDS } from "./driver.ts";

const HELD = "held";
const asOf = (revision?: number): string[] => (revision === undefined ? [] : [`--rev=${revision}`]);
const valueBytesIn = (line: string): number =>
  line.includes(FILLER) ? line.lastIndexOf(FILLER) - line.indexOf(FILLER) + 1 : 0;

/** Starts a process for each request. */
function runnerOf(program: CommandLine) {
  const closing = new AbortController();
  async function* lines(args: readonly string[], input = ""): AsyncGenerator<string> {
    const child = startChild([...program, ...args], { signal: closing.signal, killSignal: "SIGKILL" });
    const ended = Promise.all([text(child.stderr as Readable), once(child, "close").catch(() => [])]);
    child.stdin?.on("error", () => {}).end(input);
    try {
      yield* createInterface({ input: child.stdout as Readable });
      const [said, [status]] = await ended;
      if (status !== 0) throw new Error(`exit code ${status}: ${said.trim()}`);
    } finally {
      child.kill("SIGKILL");
    }
  }
  /** Yields 1 for each line with a value. */
  async function* records(args: readonly string[]): AsyncGenerator<number> {
    for await (const line of lines(args)) if (line.includes(FILLER)) yield 1;
  }
  return {
    lines,
    records,
    run: (args: readonly string[], input?: string) => sumOf(lines(args, input)),
    valueBytes: (args: readonly string[]) => sumOf(lines(args), valueBytesIn),
    /** Adds up the pattern's group over all lines. */
    number: (args: readonly string[], pattern: RegExp) =>
      sumOf(lines(args), (line) => Number(pattern.exec(line)?.[1] ?? 0)),
    async lock(name: string, whileHeld: () => void): Promise<void> {
      for await (const line of lines(["lock", name, "--", "echo", HELD])) if (line === HELD) whileHeld();
    },
    close: () => closing.abort(),
  };
}

/** Compaction is a command of kvadm. */
export function kvcliDriver({ addresses, keyFile }: Kvd): Driver {
  const endpoints = addresses.map(({ host, port }) => `${host}:${port}`);
  const access = [`--endpoints=${endpoints}`, `--key-file=${keyFile}`, `--timeout=${PATIENCE_SECONDS}s`];
  const toolOf = (name: string) => runnerOf([process.execPath, join(REPOSITORY, "bin", name), ...access]);
  const [{ lines, run, records, valueBytes, number, lock, close }, kvadm] = [
    toolOf("kvcli"),
    toolOf("kvadm"),
  ];
  const asJson = "--output=jsonl";
  const ttl = `${TTL_SECONDS}s`;
  return {
    get: (key, revision) => valueBytes(["get", key, ...asOf(revision)]),
    list: (prefix, revision) => valueBytes(["range", "--prefix", prefix, asJson, ...asOf(revision)]),
    export: (prefix, revision) => valueBytes(["export", prefix, ...asOf(revision)]),
    count: (prefix, revision) => number(["count", prefix, asJson, ...asOf(revision)], /"count":(\d+)/),
    usage: (prefix) => number(["du", prefix, "--depth=0", asJson], /"keys":(\d+)/),
    diff: (prefix, revision) => sumOf(records(["diff", prefix, `--from=${revision}`, asJson])),
    history: (key) => sumOf(records(["history", key, asJson])),
    watch: (prefix, from) => records(["watch", "--prefix", prefix, `--from=${from}`, asJson]),
    put: (key, value) => run(["put", key, "-"], value),
    delete: (key) => run(["del", key]),
    increment: (key) => run(["incr", key]),
    touch: (key) => run(["touch", key, ttl]),
    txn: (keys, value) =>
      run(
        ["txn", "--file=-"],
        `if absent(${keys[0]}) then ${keys.map((key) => `put ${key} ${value}`).join(";")}`,
      ),
    import(keys, value, hasTtl) {
      const lifetime = hasTtl && { ttl_ms: 1000 * TTL_SECONDS };
      return run(["import"], keys.map((key) => `${JSON.stringify({ key, value, ...lifetime })}\n`).join(""));
    },
    deleteRange: (prefix) => run(["del", "--prefix", prefix, "--yes"]),
    restore: (prefix, revision) => run(["restore", "--prefix", prefix, ...asOf(revision), "--yes"]),
    compact: (revision) => kvadm.run(["compact", `--history=${revision}`]),
    leases: () => sumOf(lines(["lease", "ls", asJson]), (line) => line.split('"ttl_ms"').length - 1),
    grant: () => run(["lease", "grant", ttl]),
    renew: async (lease) =>
      (await number(["lease", "keep-alive", `${lease}`, asJson], /"ttl_ms":(\d+)/)) / 1000,
    revoke: (lease) => run(["lease", "revoke", `${lease}`]),
    lock,
    close() {
      close();
      kvadm.close();
    },
  };
}

export function etcdctlDriver(etcdctl: CommandLine) {
  const { run, records, valueBytes, number, lock, close } = runnerOf(etcdctl);
  return {
    get: (key, revision) => valueBytes(["get", key, ...asOf(revision)]),
    list: (prefix, revision) => valueBytes(["get", "--prefix", prefix, ...asOf(revision)]),
    count: (prefix, revision) =>
      number(
        ["get", "--prefix", prefix, "--limit=1", "--write-out=json", ...asOf(revision)],
        /"count":(\d+)/,
      ),
    watch: (prefix, from) => records(["watch", "--prefix", prefix, ...asOf(from)]),
    put: (key, value) => run(["put", key], value),
    delete: (key) => run(["del", key]),
    txn: (keys, value) =>
      run(["txn"], `mod("${keys[0]}") = "0"\n\n${keys.map((key) => `put ${key} ${value}\n`).join("")}\n\n`),
    deleteRange: (prefix) => run(["del", "--prefix", prefix]),
    compact: (revision) => run(["compact", `${revision}`]),
    leases: () => number(["lease", "list"], /^found (\d+) leases/),
    grant: () => run(["lease", "grant", `${TTL_SECONDS}`]),
    renew: (lease) => number(["lease", "keep-alive", "--once", lease.toString(16)], /TTL\((\d+)\)/),
    revoke: (lease) => run(["lease", "revoke", lease.toString(16)]),
    lock,
    close,
  } satisfies Driver;
}
