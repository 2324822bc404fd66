import t from "tap";
import { ROOT_GROUP, slot } from "../../../src/core/base/ids.ts";
import { damageEntry, damageState } from "../../../src/lab/world/disk-damage.ts";
import { LAB_DISK_TIMEOUT_MS } from "../../../src/lab/world/member-disk.ts";
import { SmallWorld } from "./small-world.ts";

const PACE = [0.1, 1] as const;

t.test("a full disk kills every start until there is space, and forgets nothing", async (t) => {
  const world = new SmallWorld(3);
  world.start();
  const leader = await world.elect();
  const { startCount } = leader.disk;
  const { promised } = leader.disk.log(ROOT_GROUP).summary;
  leader.storage.fill(0);
  leader.kill();
  await world.run(3000);
  t.equal(leader.disk.startCount, startCount, "no start got through");
  const deaths = world.details(leader.name, "disk-fatal");
  t.ok(deaths.length > 5, `${deaths.length} starts failed`);
  t.match(deaths[0], /its disk is full/);
  t.ok(
    world.members.some((member) => member.isServing),
    "the others go on",
  );
  leader.storage.heal(PACE);
  await world.run(3000);
  t.ok(leader.isUp);
  t.equal(leader.disk.startCount, startCount + 1);
  t.ok(leader.disk.log(ROOT_GROUP).summary.promised >= promised);
});

t.test("a failed commit ends the process, which recovers at the next start", async (t) => {
  const world = new SmallWorld(3);
  world.start();
  await world.run(50);
  world.member(0).storage.next.add("failure");
  await world.elect();
  t.match(world.details("n1", "disk-fatal"), [/log: a commit failed: EIO/]);
  t.equal(world.details("n1", "started").length, 2);
});

t.test("a commit that hangs ends the process at disk.timeout", async (t) => {
  const world = new SmallWorld(3);
  world.start();
  await world.run(50);
  world.member(0).storage.pace = [60_000, 60_000];
  world.restarts = false;
  await world.run(3 * LAB_DISK_TIMEOUT_MS, () => !world.member(0).isUp);
  t.match(world.details("n1", "disk-fatal"), [
    /log: a commit did not complete within 10000 ms: the disk hangs/,
  ]);
  t.ok(world.scheduler.nowMs >= LAB_DISK_TIMEOUT_MS, `after ${world.scheduler.nowMs} ms`);
  t.ok(world.scheduler.nowMs < LAB_DISK_TIMEOUT_MS + 3000, `after ${world.scheduler.nowMs} ms`);
});

t.test("a power cut at any step of a start loses nothing, and the next start succeeds", async (t) => {
  const world = new SmallWorld(1);
  const member = world.member(0);
  member.storage.powerCutChance = 1;
  world.start();
  await world.elect();
  let steps = 0;
  do {
    member.arm("start-recovering", ++steps);
    member.kill();
    await world.elect();
  } while (world.trace.counts.get("killed:start-recovering") === steps);
  t.ok(steps > 8, `${steps} steps`);
});

t.test("a damaged state is rebuilt from the log", async (t) => {
  const world = new SmallWorld(1);
  world.start();
  await world.elect();
  const member = world.member(0);
  damageState(member.storage, world.random);
  member.kill();
  await world.elect();
  t.equal(world.details("n1", "state-rebuilt").length, 1);
  t.ok(member.storage.readState());
});

t.test("a state that is lost with a damaged log is fetched from another member", async (t) => {
  const world = new SmallWorld(3);
  world.start();
  const leader = await world.elect();
  await world.run(8000);
  const member = world.members.find((one) => one !== leader) ?? leader;
  member.kill();
  damageEntry(member.storage, ROOT_GROUP, slot(1), world);
  damageState(member.storage, world.random);
  await world.run(300, () => member.status() !== undefined);
  t.match(member.status(), { applied: 1, revision: 0 }, "it is up, without a state");
  await world.run(10_000, () => member.status()?.applied === leader.status()?.applied);
  await world.run(100);
  t.ok(member.storage.readState());
  t.match(member.status(), { applied: leader.status()?.applied, alarms: [] });
  t.match([...member.alarms.keys()], [/the state is lost.*is fetching/]);
});

t.test("a single member cannot start with a lost state and a damaged log", async (t) => {
  const world = new SmallWorld(1);
  world.start();
  await world.elect();
  await world.run(8000);
  const member = world.member(0);
  member.kill();
  damageEntry(member.storage, ROOT_GROUP, slot(1), world);
  damageState(member.storage, world.random);
  await world.run(1000);
  t.ok(member.isLost);
  t.match(world.details("n1", "retired"), [/the state in .* is not usable/]);
});

t.test("the disk's content is reported after a crash, unless the disk was replaced", async (t) => {
  const world = new SmallWorld(3);
  world.start();
  await world.elect();
  await world.run(500);
  const member = world.member(2);
  member.kill();
  const [crash] = world.crashes;
  t.equal(crash?.node, "n3");
  t.equal(crash?.disk, member.disk);
  t.ok((crash?.disk.log(ROOT_GROUP).summary.promised ?? 0) > 0);
  member.storage.replace(member.storage.copy());
  await world.run(1000);
  member.kill();
  t.equal(world.crashes.length, 1);
});
