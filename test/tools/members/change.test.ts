import t from "tap";
import { failure, KvdError } from "../../../src/core/base/errors.ts";
import type { Membership } from "../../../src/core/paxos/membership/membership.ts";
import { withLearner } from "../../../src/core/paxos/membership/membership-step.ts";
import type { MembersView } from "../../../src/core/wire/member-messages.ts";
import { genesisOf } from "../../../src/lab/world/member.ts";
import { changeMembers } from "../../../src/tools/members/change.ts";

const genesis = genesisOf(3, true);
const STEP = { kind: "remove", name: "n3" } as const;

function viewOf(membership: Membership): MembersView {
  return { clusterId: new Uint8Array(32), genesis, membership, settled: true };
}

/** An operator who sees these memberships, one after the other and the last for ever, while the true epoch is `epoch`. */
function operatorSeeing(memberships: readonly Membership[], epoch: number) {
  const asked: number[] = [];
  let looks = 0;
  return {
    asked,
    members: () => Promise.resolve(viewOf(memberships[Math.min(looks++, memberships.length - 1)] ?? genesis)),
    changeMembers: (change: { readonly epoch: number }) => {
      asked.push(change.epoch);
      if (change.epoch === epoch) return Promise.resolve(viewOf(genesis));
      return Promise.reject(new KvdError(failure("condition_failed", "not_applied", "changed meanwhile")));
    },
  };
}

const epochs = (...numbers: readonly number[]) => numbers.map((epoch) => ({ ...genesis, epoch }));

t.test("members that changed between the look and the question are looked at again", async (t) => {
  const operator = operatorSeeing(epochs(4, 5, 6), 6);
  await changeMembers(operator, { step: STEP, dryRun: false });
  t.same(operator.asked, [4, 5, 6]);
});

t.test("a change gives up if the membership keeps changing", async (t) => {
  const operator = operatorSeeing(epochs(1, 2, 3, 4, 5, 6, 7, 8, 9), 0);
  await t.rejects(changeMembers(operator, { step: STEP, dryRun: false }), /changed meanwhile/);
  t.same(operator.asked, [1, 2, 3, 4, 5]);
});

t.test("a name that is another node's by then is not taken for the one that was meant", async (t) => {
  const [, , third] = genesis.members;
  const gone = { ...genesis, members: genesis.members.filter((member) => member !== third) };
  const address = { host: "127.0.0.1", port: 7409 };
  const again = withLearner(gone, { name: "n3", address, incarnation: new Uint8Array(0) });
  const operator = operatorSeeing([genesis, { ...again, epoch: 3 }], 3);
  await t.rejects(changeMembers(operator, { step: STEP, dryRun: false }), /changed meanwhile/);
  t.same(operator.asked, [genesis.epoch]);
});

t.test("a change that has taken effect and waits for a voter blames no silent member", async (t) => {
  const silence = new KvdError(failure("timeout", "unknown", "no answer: the port of n2 is closed"));
  const timingOut = (after: Membership) => {
    const views = [viewOf(genesis), { ...viewOf(after), settled: false }];
    const members = () => Promise.resolve(views.shift() ?? viewOf(after));
    return changeMembers(
      { members, changeMembers: () => Promise.reject(silence) },
      { step: STEP, dryRun: false },
    );
  };
  await t.rejects(timingOut({ ...genesis, members: genesis.members.slice(0, 2) }), /n3 has taken effect/);
  await t.rejects(timingOut(genesis), /the port of n2/);
});
