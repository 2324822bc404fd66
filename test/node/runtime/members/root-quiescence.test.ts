import t from "tap";
import { nodeId } from "../../../../src/core/base/ids.ts";
import { RootQuiescence } from "../../../../src/node/runtime/members/root-quiescence.ts";
import { membershipOf } from "../../../framework/fixtures/paxos.ts";

t.test("only an answer at the leader's ballot agrees to quiesce", async (t) => {
  const isOfferedAfter = (answeredBallot: number) => {
    let nowMs = 0;
    const quiescence = new RootQuiescence({ nowMs: () => nowMs } as never, membershipOf(2), () => undefined);
    for (nowMs of [0, 60_000]) quiescence.onQuiet();
    quiescence.onSent({ kind: "heartbeat", ballot: 2, round: 1 } as never);
    const message = { kind: "heartbeat-ack", ballot: answeredBallot, round: 1 };
    quiescence.onReceived(nodeId(2), { message, rests: true } as never);
    return quiescence.onSent({ kind: "heartbeat", ballot: 2, round: 2 } as never);
  };
  t.same([1, 2].map(isOfferedAfter), [false, true]);
});
