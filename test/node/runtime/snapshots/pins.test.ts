import t from "tap";
import { nodeId, slot } from "../../../../src/core/base/ids.ts";
import { LOG_PIN_MS, Pins } from "../../../../src/node/runtime/snapshots/pins.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { IDENTITY } from "../../../framework/storage/storage-fixture.ts";

const N2 = nodeId(2);

function setUp() {
  const space = { callsFor: (): boolean => false };
  const roster = { members: IDENTITY.genesis.members.map((member) => ({ ...member, id: N2 })) };
  const consensus = { view: { firstKept: slot(30) } };
  return { space, roster, pins: new Pins(fakeContext({ consensus, space, roster })) };
}

t.test("the log is kept under a member that reads it, while that is cheaper than a snapshot", async (t) => {
  const { pins, space } = setUp();
  pins.onLogFetch(N2, slot(29), 0);
  t.equal(pins.neededFrom(0), undefined, "that slot is gone already");
  pins.onLogFetch(N2, slot(30), 0);
  pins.onLogFetch(N2, slot(35), 100);
  t.equal(pins.neededFrom(100 + LOG_PIN_MS - 1), 35);
  space.callsFor = () => true;
  pins.onLogFetch(N2, slot(36), 100 + LOG_PIN_MS - 1);
  t.equal(pins.neededFrom(100 + LOG_PIN_MS), undefined);
});

t.test("a member that has its snapshot gives the log after it up as it reads", async (t) => {
  const { pins, space } = setUp();
  space.callsFor = () => true;
  pins.onServed(N2, slot(40), 0);
  pins.onLogFetch(N2, slot(70), 20_000);
  t.equal(pins.neededFrom(50_000), 70);
});

t.test("nothing is kept for a member that was removed", async (t) => {
  const { pins, roster } = setUp();
  pins.onServed(N2, slot(40), 0);
  roster.members = [];
  t.equal(pins.neededFrom(1), undefined);
  t.equal(pins.isFetched(1), false);
});
