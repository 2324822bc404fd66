import type { Options } from "yargs";
import type { Capture } from "../../../../node/recorder/capture.ts";
import { parseDuration } from "../../../../system/text/duration.ts";
import { gatherCapture } from "../../../../tools/diagnosis/gather-capture.ts";
import { pollMembers } from "../../../../tools/monitor/poll.ts";
import type { Run } from "../../../shared/program/command.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";

/** Options for commands that fetch recordings. `last` is the default for `--last`. */
export function captureOptions(last: string): Readonly<Record<string, Options>> {
  return {
    last: { type: "string", describe: `how much recent history to include [${last}]` },
    reveal: {
      type: "string",
      array: true,
      nargs: 1,
      describe: "a key to show by name instead of by its hash; may be repeated",
    },
  };
}

/** Fetches the recordings selected by the options. Without a group, only requests are fetched. */
export function captureFor(run: Run, last: string, group?: number): Promise<Capture> {
  const lastMs = parseDuration(run.args.optionalText("last") ?? last, "--last");
  const options = { lastMs, group, keys: run.args.texts("reveal"), timeoutMs: timeoutOf(run) };
  return withClient(run, async (client) =>
    gatherCapture(client, await pollMembers(client, options.timeoutMs), options),
  );
}
