import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import t from "tap";
import { KVADM } from "../../../src/cli/kvadm.ts";
import { KVLAB } from "../../../src/cli/kvlab.ts";
import type { Program } from "../../../src/cli/shared/program/program.ts";
import { BALLOT_ZERO, type GroupId, nodeId, slot } from "../../../src/core/base/ids.ts";
import type { Membership } from "../../../src/core/paxos/membership/membership.ts";
import type { LinkId } from "../../../src/core/transport/service.ts";
import { MEMBERSHIP_CODEC } from "../../../src/core/wire/members/membership-codec.ts";
import type { Part } from "../../../src/node/recorder/capture.ts";
import { encodeCapture } from "../../../src/node/recorder/capture-file.ts";
import { Recorder } from "../../../src/node/recorder/recorder.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { SystemRandom } from "../../../src/system/io/system-random.ts";
import { runAt } from "../../framework/processes/run-at.ts";
import { moduleAt } from "../../framework/repository.ts";

const dir = t.testdir();
const file = join(dir, "test.capture");
const crypto = new SystemCrypto();
const bytes = new Uint8Array(16);
const GROUP = 7 as GroupId;
const END_MS = 10_000;
const membership: Membership = {
  epoch: 1,
  nextNodeId: 3,
  members: [1, 2].map((id) => ({
    id: nodeId(id),
    name: `n${id}`,
    address: { host: "127.0.0.1", port: id },
    role: "voter",
    incarnation: bytes,
  })),
};

const run = (program: Program, ...argv: string[]) => runAt({ endpoints: () => [] }, program, argv);

/** The part of a node that does what `act` says. Its wall clock jumps by `jumpMs` afterwards. */
function partOf(node: number, act: (recorder: Recorder, time: { ms: number }) => void, jumpMs = 0): Part {
  const time = { ms: 0 };
  const clock = { nowMs: () => time.ms, wallMs: () => time.ms + (time.ms === END_MS ? jumpMs : 0) };
  const identity = {
    clusterId: bytes,
    node: nodeId(node),
    incarnation: bytes,
    startCount: 1,
    genesis: membership,
  };
  const recorder = new Recorder(
    { bytes: 2 ** 20, keys: "plain" },
    { identity, writer: "kvd", clock, crypto },
  );
  act(recorder, time);
  time.ms = END_MS;
  return { ...recorder.capture().parts[0]!, readAtMs: END_MS, errorMs: 1 };
}

function save(...parts: Part[]): void {
  writeFileSync(file, encodeCapture({ fromMs: 0, toMs: END_MS, group: 0, keys: {}, parts, missing: [] }));
}

/** Reads of one key that take 2 ms each: the revision that each saw, by its time. */
function reads(revisions: Record<number, number>, level: "linearizable" | "stale" = "linearizable") {
  return (recorder: Recorder, time: { ms: number }): void => {
    for (const [ms, revision] of Object.entries(revisions)) {
      time.ms = Number(ms);
      const answer = recorder.onRequest(GROUP, 1 as LinkId, {
        kind: "get",
        id: 1,
        timeoutMs: 1,
        key: Buffer.from("colour"),
        consistency: { level },
      });
      time.ms += 2;
      answer!({
        kind: "record",
        record: { value: bytes, createRevision: 1, modRevision: revision, version: revision, leaseId: 0 },
      });
    }
  };
}

t.test("a stale read at another node is drawn", async (t) => {
  save(partOf(1, reads({ 10: 1, 1000: 2, 3000: 3 })), partOf(2, reads({ 20: 1, 1500: 1 })));
  const { status, stdout } = await run(KVADM, "check", "history", file);
  t.equal(status, 1);
  t.match(
    stdout,
    `a read saw revision 1, although revision 2 was returned before it began
NODE  ORDER          MS            REQUEST     ANSWER
n1    ├───┤········  0.0..2.0      get colour  rev=2 version=2 created=1
n2    ········├───┤  500.0..502.0  get colour  rev=1 version=1 created=1

not linearizable`,
  );
});

t.test("what the clocks or a weaker level can explain is no contradiction", async (t) => {
  const statusOf = async (parts: Part[], ...flags: string[]) => {
    save(...parts);
    return (await run(KVADM, "check", "history", file, ...flags)).status;
  };
  const [fresh, soon, late] = [
    partOf(1, reads({ 1000: 2 })),
    partOf(2, reads({ 1050: 1 })),
    reads({ 1500: 1 }),
  ];
  t.equal(await statusOf([fresh, soon]), 0, "drift");
  t.equal(await statusOf([fresh, soon], "--drift", "100"), 1, "unless the clocks are known to be better");
  t.equal(await statusOf([partOf(1, reads({ 1000: 2, 1003: 1 }))]), 1, "one node needs no margin");
  t.equal(await statusOf([fresh, { ...partOf(2, late), errorMs: 600 }]), 0, "a slow round trip");
  t.equal(await statusOf([fresh, partOf(2, late, 600)]), 0, "a suspended machine");
  t.equal(await statusOf([fresh, partOf(2, reads({ 1500: 1 }, "stale"))]), 0, "a read that may be stale");
});

t.test("a step that broke an invariant is recorded with its group, and breaks it again", async (t) => {
  const seams = {
    random: new SystemRandom(),
    crypto,
    log: { read: () => undefined },
    codec: MEMBERSHIP_CODEC,
  };
  const slots = { firstKept: slot(1), learned: slot(3), end: slot(3), damaged: [] };
  const log = {
    ...slots,
    promised: BALLOT_ZERO,
    acceptedMax: BALLOT_ZERO,
    digest: 0,
    membership: { since: slot(1), membership },
  };
  save(
    partOf(1, (recorder) => {
      const home = recorder.openReplica(0 as GroupId, { self: nodeId(1) }, seams, log, 0);
      const replica = recorder.openReplica(GROUP, { self: nodeId(1) }, seams, log, 0);
      replica.step({ kind: "tick" }, 1);
      t.equal(replica.read(slot(2)), "damaged");
      replica.step({ kind: "shorten-log", keep: 5 }, 2);
      for (const nowMs of [0, 1, 2]) home.step({ kind: "tick" }, nowMs);
      t.throws(() => replica.step({ kind: "propose", bytes }, 3));
    }),
  );
  t.match(await run(KVLAB, "replay", file, "--group", "7"), {
    status: 0,
    stdout: /3 steps.*\n.*fails again: .*I40/,
  });
  t.match(
    (await run(KVLAB, "trace", file, "--group", "7", "-o", "json")).stdout,
    /shorten-log.*"rests".*"violation"/s,
  );
  t.notMatch((await run(KVLAB, "trace", file, "-o", "json")).stdout, /shorten-log/);
  t.match(await run(KVLAB, "replay", file, "--group", "3"), { status: 2, stderr: /they have 0, 7/ });
});

t.test("a file that is no whole capture is refused", async (t) => {
  const flawed = {
    damaged: readFileSync(file).subarray(0, -9),
    "unsupported format": "kvd capture 9\n",
    "not a capture": "",
  };
  for (const [stderr, content] of Object.entries(flawed)) {
    writeFileSync(file, content);
    t.match(await run(KVLAB, "replay", file), { status: 9, stderr });
  }
});

t.test("a bundle is refused with the way to its captures", async (t) => {
  const bundle = join(dir, "bundle.tar.gz");
  writeFileSync(bundle, gzipSync("an archive"));
  const refused = { status: 9, stderr: /tar xzf and specify kvd-bundle-\*\/cluster\.capture/ };
  t.match(await run(KVLAB, "view", bundle, "--html", join(dir, "bundle.html")), refused);
  t.match(await run(KVLAB, "replay", bundle), refused);
});

t.test("a process ends although the file of its fault cannot be written", async (t) => {
  // Opening a pipe without a reader blocks, as a hanging disk does.
  execFileSync("mkfifo", [join(dir, "fault-at-start.capture.part")]);
  const module = moduleAt(import.meta, "../../../src/node/daemon/fault-file.ts");
  const code = `import("${module}").then(({ leaveCapture }) => {
    leaveCapture(process.argv[1], () => ({ parts: [] }));
    process.kill(process.pid, "SIGKILL");
  })`;
  t.equal(spawnSync(process.execPath, ["-e", code, dir], { timeout: 30_000 }).signal, "SIGKILL");
});
