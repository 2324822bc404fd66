// Reads a file as `import` or `apply` does, for an empty store. Posts the number of keys, or the error's message.

import { parentPort, workerData } from "node:worker_threads";
import { sourceOf } from "../../../../src/cli/kvcli/config/apply-source.ts";
import { withEntries } from "../../../../src/cli/kvcli/data/import-source.ts";
import { Arguments } from "../../../../src/cli/shared/program/command.ts";
import type { Client } from "../../../../src/client/client.ts";
import { planOf } from "../../../../src/tools/apply/plan.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";

const { command, file } = workerData as { command: "import" | "apply"; file: string };
const format = file.endsWith(".redis") ? { format: "redis" } : {};
const args = new Arguments({ prefix: "p/", file, source: [file], ...format });
const run = { args, terminal: new FakeTerminal(), argv: [] };

async function keyCount(): Promise<number> {
  if (command === "apply") {
    const empty = { revisions: async () => 1, scan: () => [] } as unknown as Client;
    return (await planOf(empty, { source: await sourceOf(run), prunes: false, joinsLists: false })).changes
      .length;
  }
  return withEntries(
    run,
    () => {},
    async (entries) => {
      let count = 0;
      for await (const _ of entries()) count++;
      return count;
    },
  );
}

parentPort?.postMessage(await keyCount().catch(({ message }: Error) => message));
