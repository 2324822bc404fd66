import t from "tap";
import { ROOT_GROUP } from "../../../src/core/base/ids.ts";
import { DiskNemesis } from "../../../src/lab/world/disk-nemesis.ts";
import type { Member } from "../../../src/lab/world/member.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { type DiskFault, drawPlan } from "../../../src/lab/world/swarm-plan.ts";
import { SmallWorld } from "./small-world.ts";

/** The world, its nemesis, and the only member whose disk it spoils. */
function faultyWorld(): { world: SmallWorld; nemesis: DiskNemesis; faulty: Member } {
  const world = new SmallWorld(3);
  const { scheduler, network, trace, members, crypto } = world;
  const plan = {
    ...drawPlan(new SeededRandom(1), 1000),
    faults: [],
    faultMsMax: 300,
    pace: [0.1, 1] as const,
  };
  // The same draw that the nemesis makes.
  const faulty = new SeededRandom(5).pick(members);
  const random = new SeededRandom(5);
  const nemesis = new DiskNemesis({ scheduler, network, trace, random, plan, members, crypto });
  world.onDown = (member) => nemesis.onDown(member);
  return { world, nemesis, faulty };
}

function others(world: SmallWorld, faulty: Member): readonly Member[] {
  return world.members.filter((member) => member !== faulty);
}

for (const fault of ["old-copy", "wiped-disk"] as const satisfies readonly DiskFault[]) {
  t.test(`a member with a foreign disk retires, and the others continue: ${fault}`, async (t) => {
    const { world, nemesis, faulty } = faultyWorld();
    world.start();
    // A copy from the same life of the process: its start counts on, only what it said tells that it is old.
    await world.run(50);
    if (fault === "old-copy") nemesis.cause(fault, faulty);
    await world.elect();
    if (fault === "wiped-disk") nemesis.cause(fault, faulty);
    await world.run(8000, () => faulty.isLost);
    t.ok(faulty.storage.isReplaced);
    t.ok(faulty.isLost, "a peer noticed");
    await world.run(3000);
    t.notOk(faulty.isUp, "it does not come back");
    t.equal(others(world, faulty).filter((member) => member.isServing).length, 1);
    t.notOk(
      world.members.some((member) => member.isSpared),
      "nobody is spared any longer",
    );
  });
}

t.test("a damaged entry is found at the next start", async (t) => {
  const { world, nemesis, faulty } = faultyWorld();
  world.start();
  await world.elect();
  await world.run(500);
  nemesis.cause("damage", faulty);
  faulty.kill();
  await world.run(1000, () => faulty.status() !== undefined);
  t.equal(faulty.disk.log(ROOT_GROUP).damaged.size, 1);
  await world.run(3000);
  t.equal(faulty.status()?.damaged, 0, "and healed by the others");
});

t.test("disks that were full, hung or failed are as before once they are healed", async (t) => {
  const { world, nemesis, faulty } = faultyWorld();
  world.start();
  for (const fault of ["full-disk", "hanging-disk", "failing-write", "slow-disk", "stuck-disk"] as const) {
    nemesis.cause(fault, faulty);
  }
  await world.run(200);
  nemesis.heal();
  await world.elect();
  await world.run(2000);
  // The entry that names the disks, the leader's own, and the stamp with which cluster time begins.
  t.same(
    world.members.map((member) => member.status()?.chosen),
    [4, 4, 4],
  );
});
