import t from "tap";
import { confirmHalfDone } from "../../../../src/cli/kvadm/members/replacement.ts";
import { Arguments, type Run } from "../../../../src/cli/shared/program/command.ts";
import type { AuditPage } from "../../../../src/client/reports.ts";
import { nodeId } from "../../../../src/core/base/ids.ts";
import { factInText } from "../../../../src/core/kv/audit/facts.ts";
import type { Membership } from "../../../../src/core/paxos/membership/membership.ts";
import { withLearner, without, withVote } from "../../../../src/core/paxos/membership/membership-step.ts";
import type { MembersView } from "../../../../src/core/wire/member-messages.ts";
import { halfDone, lastStepOf, wasMember } from "../../../../src/tools/members/replacement.ts";
import { joining, membershipOf } from "../../../framework/fixtures/paxos.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";

const INITIAL_MEMBERS = membershipOf(3);
/** n4 came, and votes. */
const FOUR = grown(INITIAL_MEMBERS, 4);
const FIVE = grown(FOUR, 5);
const BOTH = { old: "n1", fresh: "n2" };

function grown(membership: Membership, id: number): Membership {
  return withVote(withLearner(membership, joining(id), "joining"), nodeId(id));
}

function viewOf(membership: Membership): MembersView {
  return { clusterId: new Uint8Array(32), genesis: INITIAL_MEMBERS, membership, settled: true };
}

function confirm(membership: Membership, fresh: string, { typed, ...flags }: Record<string, unknown> = {}) {
  const terminal = new FakeTerminal();
  if (typeof typed === "string") terminal.typed = typed;
  const run: Run = { args: new Arguments(flags), terminal, argv: [] };
  return confirmHalfDone(run, viewOf(membership), { old: "n1", fresh });
}

t.test("one initial member cannot be the replacement of another", async (t) => {
  t.equal(halfDone(viewOf(INITIAL_MEMBERS), BOTH), "impossible");
  t.equal(halfDone(viewOf(FIVE), { old: "n4", fresh: "n1" }), "impossible");
});

t.test("an older member cannot be the replacement of a newer one", async (t) => {
  t.equal(halfDone(viewOf(FIVE), { old: "n5", fresh: "n4" }), "impossible");
});

t.test("a half-finished replacement is recognized from the membership", async (t) => {
  const joined = withLearner(INITIAL_MEMBERS, joining(4), "joining");
  t.equal(halfDone(viewOf(joined), { old: "n1", fresh: "n4" }), "likely", "it has no vote yet");
  t.equal(halfDone(viewOf(FOUR), { old: "n1", fresh: "n4" }), "likely");
  t.equal(
    halfDone(viewOf(without(FOUR, nodeId(1))), { old: "n1", fresh: "n4" }),
    "likely",
    "nothing is left",
  );
});

t.test("a half-finished replacement is uncertain if the cluster has grown", async (t) => {
  t.equal(halfDone(viewOf(FIVE), { old: "n1", fresh: "n5" }), "doubtful", "an odd number votes");
  t.equal(halfDone(viewOf(grown(FIVE, 6)), { old: "n1", fresh: "n5" }), "doubtful", "n6 came later");
});

t.test("an impossible replacement is refused with its effect and a suggestion", async (t) => {
  const refusal =
    /n2 is not a new node.* n1 would be removed.*member remove n1; .*member replace n1 NAME HOST:PORT/;
  for (const flags of [{}, { yes: true }, { "dry-run": true }])
    await t.rejects(confirm(INITIAL_MEMBERS, "n2", flags), { message: refusal, reason: "usage" });
});

t.test("a doubtful replacement needs confirmation", async (t) => {
  const asked = /n5 is already a voter, and may not have been added to replace n1: --yes removes n1/;
  await t.rejects(confirm(FIVE, "n5"), { message: asked, reason: "usage" });
  await t.rejects(confirm(FIVE, "n5", { typed: "n" }), { code: "not_confirmed" });
  await t.resolves(confirm(FIVE, "n5", { typed: "y" }));
  await t.resolves(confirm(FIVE, "n5", { yes: true }));
  await t.resolves(confirm(FIVE, "n5", { "dry-run": true }));
  await t.resolves(confirm(FOUR, "n4"), "a clear case needs no confirmation");
});

t.test("the old node is removed only from a membership in which the new one votes", async (t) => {
  const asked: unknown[] = [];
  const stepIn = (membership: Membership) => {
    const members = async () => viewOf(membership);
    const changeMembers = (change: unknown) => {
      asked.push(change);
      return members();
    };
    return lastStepOf({ members, changeMembers }, { old: "n1", fresh: "n4" }, viewOf(INITIAL_MEMBERS));
  };
  t.equal(await stepIn(withLearner(INITIAL_MEMBERS, joining(4), "joining")), undefined);
  await t.rejects(stepIn(INITIAL_MEMBERS), { code: "no_member", message: /n4 is no longer a member/ });
  t.ok(await (await stepIn(without(FOUR, nodeId(1))))?.(false), "the old node is gone already");
  t.strictSame(asked, []);
  await (await stepIn(FOUR))?.(false);
  t.strictSame(asked, [{ epoch: FOUR.epoch, step: { kind: "remove", name: "n1" }, dryRun: false }]);
  await t.rejects(stepIn(without(FOUR, nodeId(2))), { code: "conflict" }, "n4 has replaced n2");
  t.ok(await stepIn(without(FIVE, nodeId(2))), "n5 has replaced n2");
});

t.test("a name is ruled out as a former member only if all former members are known", async (t) => {
  const verdict = (membership: Membership, name: string, ...details: string[]) => {
    const audit = async () =>
      ({ entries: details.map((detail) => ({ detail, fact: factInText(detail) })) }) as unknown as AuditPage;
    return wasMember({ audit }, viewOf(membership), name);
  };
  const [withoutFirst, withoutFourth] = [without(FOUR, nodeId(1)), without(FIVE, nodeId(4))];
  const removal = "began to remove n4 (epoch 6)";
  t.equal(await verdict(FOUR, "n11"), "no");
  t.equal(await verdict(withoutFirst, "n1"), "yes");
  t.equal(await verdict(withoutFirst, "n11"), "no");
  t.equal(await verdict(withoutFourth, "n4", removal), "yes");
  t.equal(await verdict(withoutFourth, "n44", removal), "no");
  t.equal(await verdict(withoutFourth, "n4"), "unknown", "the audit trail has dropped it");
  t.equal(await verdict(without(withoutFourth, nodeId(5)), "n5", removal, removal), "unknown");
});
