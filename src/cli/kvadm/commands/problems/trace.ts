import { usageError } from "../../../../core/base/program-error.ts";
import type { Capture } from "../../../../node/recorder/capture.ts";
import { encodeCapture } from "../../../../node/recorder/capture-file.ts";
import { refuseExisting, WholeFile } from "../../../../system/files/whole-file.ts";
import { showDuration } from "../../../../system/text/duration.ts";
import { formatTable } from "../../../../system/text/table.ts";
import { formatBytes } from "../../../../tools/monitor/status-table.ts";
import { coveredMs, warnOfMissing } from "../../../shared/capture/coverage.ts";
import { groupOf, withGroup } from "../../../shared/capture/group-option.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { Result } from "../../../shared/program/result.ts";
import { refuseRemote } from "../../../shared/syntax/backup-options.ts";
import { captureFor, captureOptions } from "./capture-options.ts";

const LAST = "60s";

const captureCommand: Command = {
  usage: "capture <file>",
  describe: "save a trace of recent activity on all members",
  details: "Clocks are aligned, keys are hashed, and values are omitted.",
  positionals: { file: { type: "string", describe: "the file to write, for kvlab view, trace and replay" } },
  options: {
    ...captureOptions(LAST),
    group: { type: "string", describe: "the consensus group to show [0]" },
    force: { type: "boolean", describe: "overwrite an existing file" },
  },
  examples: [
    ["$0 trace capture incident.capture", "capture the last minute for kvlab view"],
    [
      "$0 trace capture --last 5m --reveal jobs/7 jobs.capture",
      "capture five minutes and leave one key unhashed",
    ],
  ],
  run: capture,
};

/** `kvadm trace`: commands for the members' recorders. */
export const traceCommand: Command = {
  usage: "trace",
  describe: "capture traces for the debugger",
  examples: [["$0 trace capture incident.capture", "right after an incident"]],
  commands: [captureCommand],
};

async function capture(run: Run): Promise<Result> {
  const path = run.args.text("file");
  const mayReplace = run.args.flag("force");
  if (path === "-") throw usageError("an output file is required: specify one, such as incident.capture");
  refuseRemote(path, "the file");
  if (!mayReplace) refuseExisting(path);
  const captured = withGroup(await captureFor(run, LAST, groupOf(run) ?? 0));
  const bytes = encodeCapture(captured);
  await WholeFile.save(path, bytes, mayReplace);
  warnOfMissing(run, captured);
  return resultOf(captured, path, bytes.length);
}

function resultOf(capture: Capture, file: string, bytes: number): Result {
  const nodes = capture.parts.map((part) => ({
    node: part.head.node,
    covered_ms: coveredMs(capture, part, "protocol"),
    clock_offset_ms: Math.round(part.head.wallMs - part.readAtMs),
    clock_error_ms: Number(part.errorMs?.toFixed(2)),
  }));
  const rows = nodes.map((one) => [
    one.node,
    showDuration(one.covered_ms),
    `${one.clock_offset_ms}ms`,
    `±${one.clock_error_ms}ms`,
  ]);
  return {
    kind: "capture",
    json: { file, bytes, group: capture.group, nodes, missing: capture.missing },
    text: [
      formatTable(["NODE", "REACHES BACK", "CLOCK AHEAD", "ALIGNED TO"], rows),
      `${file}: ${formatBytes(bytes)}; open it with: kvlab view ${file}\n`,
    ],
    value: `${file}\n`,
  };
}
