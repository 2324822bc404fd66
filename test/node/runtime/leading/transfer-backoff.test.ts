import t from "tap";
import { HOME_GROUP, nodeId } from "../../../../src/core/base/ids.ts";
import { Patience } from "../../../../src/node/runtime/leading/transfer-backoff.ts";

const MOVE = {
  group: HOME_GROUP,
  from: nodeId(1),
  to: nodeId(2),
  reason: "speed",
  cause: "distance",
  fromMs: 82,
  toMs: 2,
} as const;

function after(streak: number) {
  const patience = new Patience();
  patience.onMoved({ ...MOVE, streak }, 0);
  return patience;
}

/** For how many seconds this cost has to last. */
function seconds(patience: Patience, fromMs: number, startMs = 0) {
  for (let ms = 0; ; ms += 250)
    if (patience.weigh({ ...MOVE, fromMs }, startMs + ms) === "move") return ms / 1000;
}

t.test("a small gain has to last longer than a large one", async (t) => {
  t.same(
    [82, 12].map((ms) => seconds(new Patience(), ms)),
    [3, 15],
  );
});

t.test("a move that has not helped makes the next one wait, each time longer", async (t) => {
  t.same(
    [1, 2].map((streak) => seconds(after(streak), 82)),
    [300, 600],
  );
  t.equal(seconds(after(1), 82, 20_000), 6, "a move that has helped does not");
});

t.test(
  "a member that was slow gets the lead back only after it has been sound without a break",
  async (t) => {
    const patience = after(1);
    patience.onRelapse(20_000);
    t.same(
      [49_000, 50_000].map((ms) => patience.isOnProbation(MOVE.from, ms)),
      [true, false],
    );
    t.ok(after(2).isOnProbation(MOVE.from, 59_000));
  },
);

t.test("advice that holds in most rounds adds up, and advice that holds in few does not", async (t) => {
  const moves = (roundsOfTen: number) => {
    const patience = new Patience();
    for (let round = 0; round < 80; round++)
      if (round % 10 >= roundsOfTen) patience.doubt(250 * round);
      else if (patience.weigh(MOVE, 250 * round) === "move") return true;
    return false;
  };
  t.same([7, 4].map(moves), [true, false]);
});

t.test("a small gain that comes from loss need not last longer", async (t) => {
  const patience = new Patience();
  const verdicts = Array.from({ length: 13 }, (_, round) =>
    patience.weigh({ ...MOVE, cause: "loss", fromMs: 12 }, 250 * round),
  );
  t.equal(verdicts.indexOf("move"), 12);
});
