import type { Options } from "yargs";
import { usageError } from "../../../core/base/program-error.ts";
import type { Capture } from "../../../node/recorder/capture.ts";
import type { Run } from "../program/command.ts";

export const GROUP_OPTION: Readonly<Record<string, Options>> = {
  group: { type: "string", describe: "the consensus group [0, or the one that was captured]" },
};

export function groupOf({ args }: Run): number | undefined {
  return args.integer("group", 0, 2 ** 32 - 1);
}

/** Selects this group in the capture. Throws a usage error if no captured node has the group. */
export function withGroup(capture: Capture, group = capture.group): Capture {
  const groups = new Set(capture.parts.flatMap(({ head }) => head.groups));
  if (groups.has(group) || groups.size === 0) return { ...capture, group };
  throw usageError(`--group: no captured node has a group ${group}; they have ${[...groups].join(", ")}`);
}
