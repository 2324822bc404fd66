import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { KVLAB } from "../../../../src/cli/kvlab.ts";
import { bookmarkOf } from "../../../../src/lab/debugger/bookmark.ts";
import type { Execution, Moment } from "../../../../src/lab/debugger/execution.ts";
import { Timeline } from "../../../../src/lab/debugger/timeline.ts";
import { runWith } from "../../../framework/processes/run-at.ts";

/** A seed with one member and one client, which costs a third of the usual. */
export const SMALL_SEED = "21";

/** Runs kvlab in this process. */
export const kvlab = (...argv: string[]) => runWith(KVLAB, argv);

/** The moment at which the debugger in this file opens. */
export function openingMoment(path: string): Moment {
  const packed = /type="application\/gzip">([^<]*)/.exec(readFileSync(path, "utf8"))?.[1] ?? "";
  const timeline = new Timeline(
    JSON.parse(gunzipSync(Buffer.from(packed, "base64")).toString()) as Execution,
  );
  return timeline.moment(bookmarkOf("", timeline).cursor);
}
