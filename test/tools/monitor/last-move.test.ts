import t from "tap";
import { jsonMove, moveText } from "../../../src/tools/monitor/last-move.ts";

t.test("a move to a preferred member names the cause only if the former leader was slow", async (t) => {
  const move = { from: "n1", to: "n2", reason: "preferred", cause: "loss", toMs: 4, ageMs: 0 } as const;
  t.match(moveText({ ...move, fromMs: 5 }), /is a preferred leader$/);
  t.match(moveText({ ...move, fromMs: 90 }), /preferred leader; a write took 90.0 ms \(packet loss\)/);
  t.same(
    [5, 90].map((fromMs) => jsonMove({ ...move, fromMs }).cause),
    [undefined, "loss"],
  );
});
