import { statSync } from "node:fs";
import type { MetricEntry } from "../../core/base/metrics.ts";
import { runNode } from "../../node/daemon/run-node.ts";
import { isRetired } from "../../node/settings/retired-file.ts";
import { becomeOwner } from "../../system/files/owner.ts";
import { readSavedText } from "../../system/io/private-file.ts";
import type { Command, Run } from "../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../shared/program/exit-codes.ts";
import { configOf, SETTING_OPTIONS } from "../shared/settings/config-options.ts";
import { withDeniedFile } from "../shared/settings/denied-file.ts";
import { earlierPlanIn } from "../shared/settings/new-node.ts";
import { initMissing } from "./init.ts";

/** `kvd start`: runs one node until a signal stops it. */
export const startCommand: Command = {
  usage: "start",
  describe: "run a node until SIGTERM",
  options: {
    ...SETTING_OPTIONS,
    init: {
      type: "string",
      describe: "if the data directory is missing or empty, first create it from this file, as kvd init does",
    },
  },
  examples: [
    ["$0 start --config /etc/kvd/kvd.yaml", "as a service"],
    ["$0 start --data-dir /tmp/kvd --security plain", "without a file"],
    ["$0 start --init /run/secrets/n1.node --data-dir /var/lib/kvd/main", "in a container"],
  ],
  run: makeAndStart,
};

async function makeAndStart(run: Run): Promise<ExitCode> {
  if (run.args.has("init")) {
    // Report invalid settings before creating anything.
    await configOf(run);
    // Here --listen is only the bind address. The advertised address comes from the file.
    await initMissing({ ...run, args: run.args.with("listen", undefined) }, run.args.text("init"));
  }
  let directory: string | undefined;
  try {
    const { config } = await configOf(run);
    directory = config.data_dir;
    const metrics = initFileMetrics(run.args.optionalText("init"));
    becomeOwner(directory);
    return await runNode(config, run.terminal, (reason) => process.exit(EXIT_CODES[reason]), metrics);
  } catch (error) {
    throw withDeniedFile(error, directory);
  }
}

/** Reports a file that would bootstrap a cluster if the volume were lost. It may be retired while the node runs. */
function initFileMetrics(path: string | undefined): () => readonly MetricEntry[] {
  const plan = path === undefined ? undefined : earlierPlanIn(path);
  if (path === undefined || plan === undefined || plan.joined !== undefined) return () => [];
  let isLive = true;
  const metrics = (): readonly MetricEntry[] => {
    try {
      isLive =
        statSync(path, { throwIfNoEntry: false })?.isFile() === true && !isRetired(readSavedText(path).text);
    } catch {
      // A node that has dropped root's privileges may be unable to read the file again.
    }
    return isLive ? [["init_file_founders", plan.genesis.members.length]] : [];
  };
  metrics();
  return metrics;
}
