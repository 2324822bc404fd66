import type { Options } from "yargs";
import type { Capture } from "../../../recorder/capture.ts";
import { surveyMembers } from "../monitor/survey.ts";
import type { Run } from "../program/command.ts";
import { usageError } from "../program/program-error.ts";
import { timeoutOf, withClient } from "../session/session.ts";
import { parseDuration } from "../syntax/duration.ts";
import { gatherCapture } from "./gather.ts";

/** The options of a verb that fetches recordings, by default those of the `last` duration. */
export function captureOptions(last: string): Readonly<Record<string, Options>> {
  return {
    last: { type: "string", describe: `how far to go back [${last}]` },
    reveal: {
      type: "string",
      array: true,
      nargs: 1,
      describe: "a key to show by name instead of by its hash; may be repeated",
    },
  };
}

/** Fetches what those options ask for. Without a group, only requests are fetched. */
export function captureFor(run: Run, last: string, group?: number): Promise<Capture> {
  const lastMs = parseDuration(run.args.optionalText("last") ?? last, "--last");
  const options = { lastMs, group, keys: run.args.texts("reveal"), timeoutMs: timeoutOf(run) };
  return withClient(run, async (client) =>
    gatherCapture(client, await surveyMembers(client, options.timeoutMs), options),
  );
}

export const GROUP_OPTION: Readonly<Record<string, Options>> = {
  group: { type: "string", describe: "the consensus group [0, or the one that was captured]" },
};

export function groupOf({ args }: Run): number | undefined {
  return args.integer("group", 0, 2 ** 32 - 1);
}

/** The capture, showing this group. Throws a usage error if none of its nodes has that. */
export function withGroup(capture: Capture, group = capture.group): Capture {
  const groups = new Set(capture.parts.flatMap(({ head }) => head.groups));
  if (groups.has(group) || groups.size === 0) return { ...capture, group };
  throw usageError(`--group: no captured node has a group ${group}; they have ${[...groups].join(", ")}`);
}
