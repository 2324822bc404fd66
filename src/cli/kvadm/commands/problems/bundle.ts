import { gzipSync } from "node:zlib";
import { usageError } from "../../../../core/base/program-error.ts";
import { WholeFile } from "../../../../system/files/whole-file.ts";
import { refuseUrl } from "../../../../tools/backup/format/backup-directory.ts";
import { type Bundle, gatherBundle } from "../../../../tools/diagnosis/bundle.ts";
import { type TarFile, tarOf } from "../../../../tools/diagnosis/tar.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { ExitCode } from "../../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { warn } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";
import { refuseRemote } from "../../../shared/syntax/backup-options.ts";

/** `kvadm bundle [FILE]`: collects diagnostics for a support request. */
export const bundleCommand: Command = {
  usage: "bundle [file]",
  describe: "create a support bundle",
  details:
    "Collects status, metrics, problems, settings and logs. Keys, values and secrets are not included.",
  positionals: {
    file: {
      type: "string",
      describe: "the output archive; - writes to stdout; defaults to kvd-bundle-TIME.tar.gz",
    },
  },
  options: {
    config: {
      alias: "c",
      type: "string",
      array: true,
      describe: "a configuration file to include besides those in /etc/kvd; may be repeated",
    },
    log: {
      type: "string",
      array: true,
      describe: "a log file to include, for a node that does not log to the journal; may be repeated",
    },
    "data-dir": {
      type: "string",
      describe: "describe the disk that holds this directory, and include its fault recordings [.]",
    },
    force: { type: "boolean", describe: "overwrite an existing file" },
  },
  examples: [
    ["$0 bundle", "collect the local journal, configuration and member status; run as root"],
    ["$0 bundle --log n1.log --config n1.yaml", "without systemd"],
    ["$0 bundle - | tar tzv", "list the contents"],
  ],
  run: bundle,
};

async function bundle(run: Run): Promise<Result | ExitCode> {
  const now = new Date();
  const root = `kvd-bundle-${now.toISOString().replaceAll(/[-:]|\.\d+/g, "")}`;
  const file = run.args.optionalText("file") ?? `${root}.tar.gz`;
  refuseUrl(file);
  refuseRemote(file, "the file");
  if (file === "-" && run.terminal.isOutputTty)
    throw usageError("cannot write an archive to a terminal: specify a file, or redirect standard output");
  await using sink = file === "-" ? undefined : await WholeFile.create(file, run.args.flag("force"));
  // Loaded lazily, because no other kvadm command needs the gateway.
  const { nodeMetrics } = await import("../../../../gateway/http-api/monitoring/node-metrics.ts");
  const gathered = await gatherBundle({
    configs: run.args.texts("config"),
    logs: run.args.texts("log"),
    directory: run.args.optionalText("data-dir") ?? ".",
    timeoutMs: timeoutOf(run),
    metricsOf: nodeMetrics,
    withClient: (use) => withClient(run, use),
  });
  const archive = new Uint8Array(gzipSync(tarOf(filesOf(root, gathered, now), now.getTime())));
  for (const line of gathered.missing) warn(run, `not included: ${line}`);
  if (sink === undefined) {
    run.terminal.out(archive);
    await run.terminal.flushed();
    return EXIT_CODES.done;
  }
  await sink.write(archive);
  await sink.finish();
  return resultOf(file, { bytes: archive.length, gathered });
}

function filesOf(root: string, gathered: Bundle, now: Date): readonly TarFile[] {
  const files = [["README.txt", readme(gathered, now)] as const, ...gathered.files];
  return files.map(([name, content]) => ({
    name: `${root}/${name}`,
    content: new Uint8Array(Buffer.from(content)),
  }));
}

const CONTENTS: readonly (readonly [prefix: string, what: string])[] = [
  ["status", "every member's status, as a table and in full"],
  ["groups", "the groups that serve shards: members, leaders, sizes"],
  ["doctor", "problems, their impact and suggested fixes"],
  ["metrics/", "the same metrics in the format of /metrics"],
  ["slots/", "the last slots of each log: ballot, size, kinds of operations"],
  ["cluster", "recent traces from all members, for kvlab view; keys are hashed"],
  ["faults/", "traces from local nodes that stopped because of a fault"],
  ["host", "the host where the bundle was created"],
  ["environment", "environment variables that affect kvd"],
  ["journal", "recent kvd journal entries from this host"],
  ["config/", "configuration on this host"],
  ["log/", "recent log file entries from this host"],
];

function readme({ files, missing }: Bundle, now: Date): string {
  const names = [...files.keys()];
  const present = CONTENTS.filter(([prefix]) => names.some((name) => name.startsWith(prefix)));
  return [
    `Made by kvadm bundle at ${now.toISOString()}.`,
    "",
    ...present.map(([prefix, what]) => `${prefix.padEnd(14)}${what}`),
    "",
    "User keys and values are not included. Tokens, private keys and the values of settings and variables",
    "whose names suggest a secret are redacted. Host names and addresses are included.",
    "",
    missing.length === 0 ? "Nothing is missing." : "Could not be collected:",
    ...missing,
    "",
  ].join("\n");
}

interface Made {
  readonly bytes: number;
  readonly gathered: Bundle;
}

function resultOf(file: string, { bytes, gathered }: Made): Result {
  const files = [...gathered.files.keys()];
  return {
    kind: "bundle",
    json: { file, bytes, files, missing: gathered.missing },
    text: `${file}: ${files.length} files, ${bytes} bytes\n`,
    value: `${file}\n`,
  };
}
