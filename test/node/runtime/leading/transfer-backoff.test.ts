import t from "tap";
import { nodeId, ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { TransferBackoff } from "../../../../src/node/runtime/leading/transfer-backoff.ts";

const MOVE = {
  group: ROOT_GROUP,
  from: nodeId(1),
  to: nodeId(2),
  reason: "speed",
  cause: "distance",
  fromMs: 82,
  toMs: 2,
} as const;

function after(streak: number) {
  const backoff = new TransferBackoff();
  backoff.onMoved({ ...MOVE, streak }, 0);
  return backoff;
}

/** For how many seconds this cost has to last. */
function seconds(backoff: TransferBackoff, fromMs: number, startMs = 0) {
  for (let ms = 0; ; ms += 250)
    if (backoff.weigh({ ...MOVE, fromMs }, startMs + ms) === "move") return ms / 1000;
}

t.test("a small gain has to last longer than a large one", async (t) => {
  t.same(
    [82, 12].map((ms) => seconds(new TransferBackoff(), ms)),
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
    const backoff = after(1);
    backoff.onRelapse(20_000);
    t.same(
      [49_000, 50_000].map((ms) => backoff.isOnProbation(MOVE.from, ms)),
      [true, false],
    );
    t.ok(after(2).isOnProbation(MOVE.from, 59_000));
  },
);

t.test("advice that holds in most rounds adds up, and advice that holds in few does not", async (t) => {
  const moves = (roundsOfTen: number) => {
    const backoff = new TransferBackoff();
    for (let round = 0; round < 80; round++)
      if (round % 10 >= roundsOfTen) backoff.doubt(250 * round);
      else if (backoff.weigh(MOVE, 250 * round) === "move") return true;
    return false;
  };
  t.same([7, 4].map(moves), [true, false]);
});

t.test("a small gain that comes from loss need not last longer", async (t) => {
  const backoff = new TransferBackoff();
  const verdicts = Array.from({ length: 13 }, (_, round) =>
    backoff.weigh({ ...MOVE, cause: "loss", fromMs: 12 }, 250 * round),
  );
  t.equal(verdicts.indexOf("move"), 12);
});
