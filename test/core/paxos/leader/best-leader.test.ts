import t from "tap";
import { nodeId } from "../../../../src/core/base/ids.ts";
import { betterLeader, type Contender, type Contest } from "../../../../src/core/paxos/leader/best-leader.ts";

type Brief = Partial<Contender> & { ms?: number; distanceMs?: number };

/** The advice for the leader 1 among the members 1, 2 and so on. */
function advice(members: readonly Brief[], more: Partial<Contest> = {}) {
  const [leader, ...others] = members.map(
    ({ ms = 2, distanceMs = 0, ...rest }, at): Contender => ({
      id: nodeId(at + 1),
      fitness: "fit",
      writeAgeMs: 0,
      isPreferred: false,
      cost: { ms, distanceMs, cause: "loss" },
      ...rest,
    }),
  );
  const usual = { movesForSpeed: true, namedAtCostMs: undefined, fitnessAgeMs: 0, attemptAgeMs: 1e6 };
  const given = betterLeader({ leader: leader!, others, ...usual, ...more });
  return given === undefined ? "stay" : `${given.reason} ${given.to.id}`;
}

t.test("leadership is transferred only for a large gain, to the fastest eligible member", async (t) => {
  t.equal(advice([{ ms: 80 }, { ms: 9 }, { ms: 3 }]), "speed 3");
  t.equal(advice([{ ms: 80 }, { ms: 9 }, { fitness: "full" }]), "speed 2");
  t.equal(advice([{ ms: 900 }, { ms: 500 }]), "stay");
  t.equal(advice([{ ms: 3 }, { ms: 0.5 }]), "stay");
  t.equal(advice([{ ms: 80 }, { cost: undefined }]), "stay");
  t.equal(advice([{ cost: undefined }, {}]), "stay");
});

t.test("a preferred member leads however distant it is, but not while it is degraded", async (t) => {
  const [distant, sick] = [
    { isPreferred: true, ms: 82, distanceMs: 80 },
    { isPreferred: true, ms: 82 },
  ];
  t.equal(advice([{}, {}, distant]), "preferred 3");
  t.equal(advice([distant, {}, {}]), "stay");
  t.equal(advice([distant, {}, { isPreferred: true }]), "speed 3");
  t.equal(advice([{}, {}, sick]), "stay");
  t.equal(advice([sick, {}, {}]), "speed 2");
});

t.test("a named leader stays until it gets worse", async (t) => {
  t.equal(advice([{ ms: 100 }, { isPreferred: true }], { namedAtCostMs: 80 }), "stay");
  t.equal(advice([{ ms: 200 }, {}], { namedAtCostMs: 80 }), "speed 2");
  t.equal(advice([{ fitness: "full" }, {}], { namedAtCostMs: 80 }), "unfit 2");
});

t.test("without automatic transfers for speed, only eligibility and preference count", async (t) => {
  const off = { movesForSpeed: false };
  t.equal(advice([{ ms: 80 }, {}], off), "stay");
  t.equal(advice([{}, { ms: 80, isPreferred: true }], off), "preferred 2");
  t.equal(advice([{ fitness: "stalled" }, {}], off), "unfit 2");
});

t.test("a full leader transfers to a healthy voter at once, and to a nearly full one later", async (t) => {
  const [full, tight] = [{ fitness: "full" }, { fitness: "tight" }] as const;
  t.equal(advice([full, tight, { cost: undefined }]), "unfit 3");
  t.equal(advice([full, tight], { fitnessAgeMs: 2999 }), "stay");
  t.equal(advice([full, tight], { fitnessAgeMs: 3000 }), "unfit 2");
  t.equal(advice([full, tight], { fitnessAgeMs: 3000, attemptAgeMs: 59_000 }), "stay");
  t.equal(advice([full, full], { fitnessAgeMs: 1e6 }), "stay");
});

t.test("a stall must persist to cause a transfer if the other disks are slow too", async (t) => {
  const members = [{ fitness: "stalled" }, { writeAgeMs: 700 }] as const;
  t.equal(advice(members, { fitnessAgeMs: 2000 }), "stay");
  t.equal(advice(members, { fitnessAgeMs: 5000 }), "unfit 2");
});
