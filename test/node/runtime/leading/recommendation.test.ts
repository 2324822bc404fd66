import t from "tap";
import { Recommendation } from "../../../../src/node/runtime/leading/recommendation.ts";

type Move = Parameters<Recommendation["confirm"]>[0];
const MOVE: Move = { reason: "speed", cause: "distance", fromMs: 82, toMs: 2, streak: 1 };

/** The time until the transfer, if there is one within 20 s. */
function seconds(move: Partial<Move>, roundsOfTen = 10): number | undefined {
  const recommendation = new Recommendation(0);
  for (let round = 0; round < 80; round++)
    if (round % 10 >= roundsOfTen) recommendation.weaken(250 * round);
    else if (recommendation.confirm({ ...MOVE, ...move }, 250 * round)) return round / 4;
  return undefined;
}

t.test("a small gain has to last longer than a large one, unless it comes from loss", async (t) => {
  t.same([seconds({}), seconds({ fromMs: 12 }), seconds({ fromMs: 12, cause: "loss" })], [3, 15, 3]);
});

t.test("a gain has to last longer in a streak", async (t) => {
  t.equal(seconds({ streak: 2 }), 6);
});

t.test("a recommendation adds up only if it holds in most rounds", async (t) => {
  t.ok(seconds({}, 7));
  t.equal(seconds({}, 4), undefined);
});
