import type { Test } from "tap";
import { KVADM } from "../../../../src/cli/kvadm.ts";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { runProgram } from "../../../../src/cli/shared/program/program.ts";
import type { Client } from "../../../../src/client/client.ts";
import type { Job } from "../../../../src/core/base/job.ts";
import { pause } from "../../../../src/system/io/system-timers.ts";
import { objectIn } from "../../../../src/tools/kube/objects/stored-object.ts";
import { withSharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";

export const root = "/registry/";
export const JOB: Job & { root: string } = {
  root,
  signal: new AbortController().signal,
  onProgress() {},
  onNote() {},
};

type Program = (line: string, more?: Readonly<Record<string, string>>) => ReturnType<typeof runWith>;

export async function runWith(
  program: typeof KVCLI,
  line: string,
  environment: Readonly<Record<string, string>> = {},
) {
  const terminal = new FakeTerminal(environment);
  const status = await runProgram(program, line.split(" "), terminal);
  return { status, stdout: terminal.stdout, stderr: terminal.stderr };
}

type Body = (t: Test, client: Client, kvcli: Program, kvadm: Program) => Promise<void>;

/** Declares the tests of one file. Each has a cluster with only the namespace `default`, and no history. */
export function testsOf(file: Pick<Test, "test">) {
  return (title: string, body: Body): void =>
    void file.test(title, { timeout: 120_000 }, (t) =>
      withSharedCluster(async (cluster, client) => {
        const environment = {
          KVD_ENDPOINTS: cluster.endpoints().join(","),
          KVD_TIMEOUT: "30s",
          KVD_BACKUP_DIR: "/nonexistent",
        };
        const [kvcli, kvadm] = [KVCLI, KVADM].map(
          (program): Program =>
            (line, more) =>
              runWith(program, line, { ...environment, ...more }),
        );
        const { revision } = await client.put(`${root}namespaces/default`, object("default"));
        // The backup of an earlier test may still hold the history.
        await client.compact(revision, { force: true });
        await body(t, client, kvcli!, kvadm!);
      }, 1),
    );
}

export function object(
  uid: string,
  owners: readonly string[] = [],
  spec: unknown = 0,
  metadata: object = {},
): string {
  return JSON.stringify({
    apiVersion: "v1",
    metadata: { uid, ownerReferences: owners.map((uid) => ({ uid })), ...metadata },
    spec,
  });
}

export const recordOf = async (client: Client, path: string) => (await client.get(root + path)).record;
export const storedAt = async (client: Client, path: string) => objectIn(await recordOf(client, path));

/** A time between the writes before and after it. */
export async function pointInTime(): Promise<string> {
  const atMs = Date.now() + 5;
  // On a busy machine a timer can fire before its delay has passed on this clock.
  while (Date.now() < atMs + 5) await pause(5);
  return new Date(atMs).toISOString();
}
