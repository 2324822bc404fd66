import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { KVADM } from "../../src/cli/kvadm.ts";
import type { Program } from "../../src/cli/shared/program/program.ts";
import { present } from "../../src/core/base/assert.ts";
import { formatEndpoint } from "../../src/core/base/text/endpoint-text.ts";
import { runToEnd, startDaemon } from "../../src/tools/dev/programs.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { runAt } from "../framework/processes/run-at.ts";

export const withoutTtl = (lines: string) => lines.replaceAll(/"ttl_ms":\d+/g, '"ttl_ms":1');

/** A loopback address that only the test with this `network` uses. */
export const addressOf = (network: number, index: number) => ({
  host: `127.${network}.0.${index}`,
  port: 7400 + network,
});

/** Runs command lines against these nodes. */
export function at(endpoints: string[], ...flags: string[]) {
  return (program: Program, line: string) =>
    runAt({ endpoints: () => endpoints }, program, [...line.split(" "), ...flags]);
}

/** The unpacked files that a release has written, and the nodes that run on them. */
class ReleasedFiles {
  readonly #directory: string;
  readonly #pids = new Map<string, number>();

  constructor(directory: string) {
    this.#directory = directory;
  }

  path(name: string): string {
    return join(this.#directory, name);
  }

  get exported(): string {
    return withoutTtl(readFileSync(this.path("export.jsonl"), "utf8"));
  }

  start(name: string, endpoint: string): void {
    const flags = `--listen ${endpoint} --security auto --http-listen off`.split(" ");
    const { pid } = startDaemon(["start", "--data-dir", this.path(name), ...flags], this.path(`${name}.log`));
    this.#pids.set(name, pid);
  }

  /** Moves n1, n2 and n3 to the addresses of `network`, starts them, and returns their endpoints. */
  async startMembers(network: number): Promise<string[]> {
    const endpoints = [1, 2, 3].map((index) => formatEndpoint(addressOf(network, index)));
    const moves = endpoints.map((endpoint, index) => `n${index + 1}=${endpoint}`);
    for (const [index, endpoint] of endpoints.entries()) {
      await runToEnd("kvd", ["move", ...moves, "--data-dir", this.path(`n${index + 1}`)]);
      this.start(`n${index + 1}`, endpoint);
    }
    return endpoints;
  }

  /** Starts a plain cluster of one node from a snapshot. */
  async restore(snapshot: string, endpoint: string): Promise<ReturnType<typeof at>> {
    const run = at([endpoint]);
    const file = this.path(snapshot);
    await run(KVADM, `cluster new n1=${endpoint} --file ${file}.yaml`);
    const { status, stderr } = await run(
      KVADM,
      `snapshot restore ${file} --cluster ${file}.yaml --node n1 --data-dir ${file}.data`,
    );
    if (status !== 0) throw new Error(`${snapshot} was not restored: ${stderr}`);
    this.start(`${snapshot}.data`, endpoint);
    return run;
  }

  signal(names: readonly string[], signal: NodeJS.Signals): void {
    for (const name of names) process.kill(present(this.#pids.get(name), "the node runs"), signal);
  }

  /** Kills the named nodes, or all. */
  stop(names = [...this.#pids.keys()]): void {
    this.signal(names, "SIGKILL");
    for (const name of names) this.#pids.delete(name);
  }
}

export function withReleasedFiles(
  archive: string,
  use: (files: ReleasedFiles) => Promise<void>,
): Promise<void> {
  return withDirectory(async (directory) => {
    execFileSync("tar", ["xzf", archive, "-C", directory]);
    const files = new ReleasedFiles(directory);
    await use(files).finally(() => files.stop());
  });
}
