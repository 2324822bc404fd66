import t from "tap";
import { ballot, nodeId } from "../../../src/core/base/ids.ts";
import { BallotCeiling } from "../../../src/core/paxos/ballot-ceiling.ts";
import { replay, replayableRecords } from "../../../src/lab/capture/replay.ts";
import { checkHistory } from "../../../src/tools/diagnosis/history-check.ts";
import { recordedRun } from "./recorded-run.ts";

const captures = [await recordedRun(1, 3000), await recordedRun(5, 3000)];
const parts = captures.flatMap(({ parts }) => parts).map((part) => [...replayableRecords(part)]);

t.test("every process of a run under faults replays, from each of its checkpoints", async (t) => {
  const replays = parts.flatMap((records) =>
    records.flatMap(({ type }, at) =>
      type === "checkpoint" ? [replay(records.slice(at - 1, at + 300), 0)] : [],
    ),
  );
  t.strictSame(
    replays.filter(({ difference }) => difference !== undefined),
    [],
  );
  t.ok(
    replays.filter(({ same, skipped }) => same > 0 && skipped > 0).length > 10,
    "many begin in the middle",
  );
  t.equal(replay(parts[0]!, 99).same, 0, "another group has none of these steps");
});

t.test("other code gives another result, and the replay says where", async (t) => {
  t.capture(BallotCeiling.prototype, "next", () => ballot(77, nodeId(1)));
  const { difference } = parts.map((part) => replay(part, 0)).find((one) => one.difference)!;
  t.match(difference, { path: "effects.messages.0.message.ballot", replayed: ballot(77, nodeId(1)) });
});

t.test("the sampled history of a correct cluster under faults has no contradiction", async (t) => {
  const verdicts = captures.map((capture) => checkHistory(capture, 0));
  t.strictSame(
    verdicts.flatMap(({ contradictions }) => contradictions.map(({ reason }) => reason)),
    [],
  );
  t.ok(verdicts.some(({ calls, comparedKeys }) => calls > 50 && comparedKeys > 0));
});
