import t from "tap";
import { type GroupId, ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import type { SpaceLimits } from "../../../../src/node/runtime/base/node-options.ts";
import { Alarms } from "../../../../src/node/runtime/metrics/alarms.ts";
import type { GroupSpace } from "../../../../src/node/runtime/space/room.ts";
import { Space } from "../../../../src/node/runtime/space/space.ts";

const MIB = 2 ** 20;

function watched(limits: Partial<SpaceLimits>, totalBytes = 100_000 * MIB) {
  const lines: string[] = [];
  const alarms = new Alarms("n1", (_level, _event, fields) => lines.push(String(fields["text"])));
  const now = {
    freeBytes: totalBytes,
    freeInodes: 1000,
    usedBytes: 0,
    logPart: 1 / 4,
    logFileBytes: 0,
    stateFileBytes: 0,
    ms: 0,
  };
  const space = new Space(
    { reserveBytes: undefined, quotaBytes: undefined, ...limits },
    { nowMs: () => now.ms, wallMs: () => 0 },
    alarms,
    () => ({ ...now, totalBytes }),
  );
  const idle = {
    rewrittenBytes: 0,
    proposedBytes: 0,
    unflushedBytes: 0,
    snapshotBytes: 0,
    isQuorumFull: false,
    reclaimer: { canFree: false },
  };
  const home: { -readonly [Name in keyof GroupSpace]?: GroupSpace[Name] } = {};
  const others: Pick<GroupSpace, "group" | "spareBytes">[] = [];
  space.watch(() => [
    {
      ...idle,
      group: ROOT_GROUP,
      spareBytes: Math.max(0, now.stateFileBytes - now.usedBytes * (1 - now.logPart)),
      ...home,
    },
    ...others.map((other) => ({ ...idle, ...other })),
  ]);
  const tick = (): void => {
    if (space.isDue)
      space.look({ logBytes: now.usedBytes * now.logPart, stateBytes: now.usedBytes * (1 - now.logPart) });
  };
  const look = (change: Partial<typeof now>) => {
    Object.assign(now, { ms: now.ms + 1_000 }, change);
    tick();
    return {
      code: space.refusal(ROOT_GROUP)?.code,
      exhausted: space.fitness === "exhausted",
      alarms: alarms.texts.length,
    };
  };
  return { alarms, look, tick, lines, space, now, home, others };
}

t.test("writes are refused below the reserve, and accepted again above it", async (t) => {
  const { look, lines } = watched({ reserveBytes: 100 * MIB });
  t.same(look({}), { code: undefined, exhausted: false, alarms: 0 });
  t.same(look({ freeBytes: 100 * MIB - 1 }), { code: "no_space", exhausted: false, alarms: 1 });
  t.match(look({ freeBytes: 100 * MIB }), { code: undefined, alarms: 1 }, "the alarm does not flap");
  t.same(look({ freeBytes: 24 * MIB }), { code: "no_space", exhausted: true, alarms: 1 });
  t.same(look({ freeBytes: 28 * MIB }).exhausted, true);
  t.same(look({ freeBytes: 40 * MIB }).exhausted, false);
  t.same(look({ freeBytes: 100 * MIB, ms: 10_000 }), { code: undefined, exhausted: false, alarms: 0 });
  t.match(
    lines,
    [/less than 100 MiB .* need a leader/, /no more log entries.* need a quorum/, /need a leader/],
    "each change is one line",
  );
});

t.test(
  "without a setting the reserve is a twentieth of a small disk, and 256 MiB of a large one",
  async (t) => {
    const small = watched({}, 1_000 * MIB);
    t.equal(small.look({ freeBytes: 51 * MIB }).code, undefined);
    t.equal(small.look({ freeBytes: 49 * MIB }).code, "no_space");
    const large = watched({});
    t.equal(large.look({ freeBytes: 257 * MIB }).code, undefined);
    t.equal(large.look({ freeBytes: 255 * MIB }).code, "no_space");
  },
);

t.test("the quota warns twice before it refuses", async (t) => {
  const { look, lines, space } = watched({ quotaBytes: 1_000 * MIB });
  const used = (part: number) => look({ usedBytes: part * 1_000 * MIB, logPart: 0 });
  t.same(used(0.69), { code: undefined, exhausted: false, alarms: 0 });
  t.match(used(0.7), { code: undefined, alarms: 1 });
  t.match(used(0.85), { code: undefined, alarms: 1 });
  t.match(used(1), { code: "no_space", alarms: 1 });
  t.match(space.refusal(ROOT_GROUP)?.message, /disk\.quota/);
  for (let second = 0; second < 3; second++) t.match(used(0.99), { code: undefined, alarms: 1 });
  t.match(used(0.1), { code: undefined, alarms: 0 });
  t.match(lines, [/70 %/, /85 %/, /exhausted/, /85 %/]);
});

t.test("a write waits while history or log can be freed, but not forever", async (t) => {
  for (const canFree of [true, false]) {
    const { look, home, lines } = watched({ quotaBytes: 100 * MIB });
    home.reclaimer = { canFree };
    t.equal(look({ usedBytes: 110 * MIB, logPart: canFree ? 0 : 0.5 }).code, "overloaded");
    t.equal(look({ usedBytes: 105 * MIB, ms: 20_000 }).code, "overloaded", "it makes progress");
    t.notMatch(lines.join(), /writes need/);
    t.equal(look({ ms: 30_000 }).code, "no_space");
  }
});

t.test("a full node goes on refusing while it writes snapshots, until a client compacts", async (t) => {
  const { look, home, space } = watched({ reserveBytes: 100 * MIB });
  t.equal(look({ freeBytes: 90 * MIB }).code, "no_space");
  home.snapshotBytes = MIB;
  t.equal(look({}).code, "no_space");
  home.reclaimer = { canFree: true };
  t.equal(space.refusal(ROOT_GROUP)?.code, "overloaded", "even before the next look");
});

t.test("free pages in both files count as space", async (t) => {
  const { look } = watched({ reserveBytes: 100 * MIB });
  const files = { logFileBytes: 500 * MIB, stateFileBytes: 700 * MIB };
  t.equal(look({ freeBytes: MIB, usedBytes: 804 * MIB, ...files }).code, "no_space", "97 MiB in the state");
  t.equal(look({ usedBytes: 700 * MIB }).code, undefined);
  t.equal(
    look({ usedBytes: 700 * MIB, logFileBytes: 175 * MIB }).code,
    "overloaded",
    "the log must be truncated first",
  );
  t.equal(
    look({ logFileBytes: 0, stateFileBytes: 0, freeBytes: 101 * MIB * 2 }).code,
    undefined,
    "never below nothing",
  );
});

t.test("writes that are not yet on disk count against free space immediately", async (t) => {
  for (const pending of ["proposedBytes", "unflushedBytes", "snapshotBytes"] as const) {
    const { look, home } = watched({}, 200 * MIB);
    t.equal(look({ freeBytes: 30 * MIB }).code, undefined);
    home[pending] = 21 * MIB;
    t.equal(look({}).code, "overloaded", pending);
  }
  const { look, space } = watched({}, 200 * MIB);
  look({ freeBytes: 30 * MIB });
  space.onAdmitted(7 * MIB);
  t.equal(space.refusal(ROOT_GROUP)?.code, "overloaded", "also between two looks");
  t.ok(space.isDue);
});

t.test(
  "free space in the state brings writes back while the log has none, and a small snapshot fits",
  async (t) => {
    const { look, space, home } = watched({}, 200 * MIB);
    t.equal(look({ freeBytes: 9 * MIB }).code, "no_space");
    t.notOk(space.callsFor("truncate-log", ROOT_GROUP), "a shorter log would not help");
    home.spareBytes = 90 * MIB;
    t.equal(look({}).code, undefined);
    t.ok(space.callsFor("truncate-log", ROOT_GROUP));
    t.same([space.hasSpaceFor(MIB), space.hasSpaceFor(5 * MIB)], [true, false]);
  },
);

t.test("one group's free pages do not count as space for another", async (t) => {
  const { look, space, others } = watched({ reserveBytes: 100 * MIB });
  const group = 1 as GroupId;
  others.push({ group, spareBytes: 900 * MIB });
  t.equal(look({ freeBytes: 40 * MIB, logFileBytes: 900 * MIB }).code, "no_space");
  t.equal(space.refusal(group), undefined);
});

t.test("free disk space is checked once a second", async (t) => {
  const { look, tick, space, now } = watched({ reserveBytes: MIB });
  look({});
  now.freeBytes = 0;
  now.ms += 999;
  tick();
  t.equal(space.refusal(ROOT_GROUP), undefined);
  now.ms += 1;
  tick();
  t.equal(space.refusal(ROOT_GROUP)?.code, "no_space");
});

t.test("samples of free space are kept for a day", async (t) => {
  const { look, space } = watched({ reserveBytes: MIB });
  t.equal(space.freeBefore(60_000), undefined);
  look({ freeBytes: 500 * MIB });
  look({ freeBytes: 400 * MIB, ms: 600_000 });
  t.same(space.freeBefore(3_600_000), { freeBytes: 500 * MIB, ageMs: 599_000 });
});

t.test("a lack of inodes raises an alarm, and writes go on", async (t) => {
  const { look, lines } = watched({});
  t.same(look({ freeInodes: 0 }), { code: undefined, exhausted: false, alarms: 1 });
  t.match(lines, [/inodes/]);
  t.equal(look({ freeInodes: 100 }).alarms, 0);
});

t.test(
  "a follower takes only the entries that fit, and is exhausted until the next ones would",
  async (t) => {
    const { space, look } = watched({ reserveBytes: 4 * MIB });
    look({ freeBytes: 6 * MIB });
    t.same(
      [MIB, MIB].map((bytes) => space.admitEntries(bytes)),
      [true, false],
    );
    look({ freeBytes: 4.5 * MIB });
    t.equal(space.fitness, "exhausted");
    look({ freeBytes: 6 * MIB });
    t.not(space.fitness, "exhausted");
    t.ok(space.admitEntries(MIB));
  },
);

t.test("an exhausted node gives up a large log, and unapplied entries do not block its copy", async (t) => {
  const { space, look, home } = watched({ reserveBytes: 6 * MIB });
  home.proposedBytes = MIB;
  look({ freeBytes: 3 * MIB, usedBytes: 4 * MIB });
  t.equal(space.fitness, "exhausted");
  t.notOk(space.callsFor("truncate-log", ROOT_GROUP), "a small log would free too little");
  t.ok(space.canSpare(MIB, "log"));
  look({ usedBytes: 80 * MIB });
  t.ok(space.callsFor("truncate-log", ROOT_GROUP));
});

t.test("a full disk's alarm says what the local backup uses, for as long as that reports", async (t) => {
  const { space, now, alarms } = watched({});
  const texts = () => {
    space.look({ logBytes: 0, stateBytes: 0 });
    return alarms.texts;
  };
  now.freeBytes = 100 * MIB;
  space.backups.onReport({ backup: 1, bytes: 30 * MIB, sinceMs: 1, room: "paused" });
  t.match(texts(), [/; the local backup uses 30 MiB$/, /has paused/]);
  now.ms += 3_600_000;
  t.match(texts(), [/a leader that has space$/]);
});

t.test(
  "a request that followers with as little space would drop is refused, and smaller ones pass",
  async (t) => {
    const { look, space } = watched({}, 64 * MIB);
    const codes = () => [1000, MIB, 4 * MIB].map((bytes) => space.sizeRefusal(ROOT_GROUP, bytes)?.code);
    look({});
    t.same(codes(), [undefined, undefined, undefined]);
    look({ freeBytes: 8 * MIB });
    t.same(codes(), [undefined, undefined, "no_space"]);
    space.onAdmitted(MIB);
    t.same(codes(), [undefined, "overloaded", "no_space"], "it may fit once the other one is written");
  },
);

t.test("a disk without any free space takes a new leader's empty entry, and no other", async (t) => {
  const { look, space } = watched({}, 64 * MIB);
  look({ freeBytes: 0 });
  t.same([space.admitForElection(40), space.admitForElection(10_000)], [true, false]);
});

t.test("the space reported for a group lacks what the deletes of other groups will take", async (t) => {
  const { look, space, home, others } = watched({ reserveBytes: 100 * MIB });
  const other = 1 as GroupId;
  others.push({ group: other, spareBytes: 0 });
  home.deletingBytes = 200 * MIB;
  look({ freeBytes: 500 * MIB });
  t.same([space.reportFor(ROOT_GROUP)?.freeBytes, space.reportFor(other)?.freeBytes], [500 * MIB, 300 * MIB]);
  look({ freeBytes: 150 * MIB });
  t.equal(space.reportFor(other)?.freeBytes, 25 * MIB, "the node still stores entries");
});
