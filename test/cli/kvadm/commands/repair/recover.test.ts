import { createHash } from "node:crypto";
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { CLUSTER_LATEST } from "../../../../../src/core/base/cluster-version.ts";
import { nodeId, ROOT_GROUP, slot } from "../../../../../src/core/base/ids.ts";
import { encodeBindings } from "../../../../../src/core/kv/exactly-once/bindings.ts";
import { without } from "../../../../../src/core/paxos/membership/membership-step.ts";
import { openDataDirectory } from "../../../../../src/node/storage/data-directory.ts";
import {
  markQuarantined,
  markRetired,
} from "../../../../../src/node/storage/directory/directory-contents.ts";
import {
  entryKey,
  LOG_TABLES,
  STATE_TABLES,
  userKey,
} from "../../../../../src/node/storage/format/schema.ts";
import { LmdbEnvironment } from "../../../../../src/node/storage/lmdb/lmdb-environment.ts";
import { FIRST_POSITION } from "../../../../../src/node/storage/log/journal-layout.ts";
import { journalOperation } from "../../../../../src/node/storage/log/journal-recovery.ts";
import { SnapshotDirectory } from "../../../../../src/node/storage/snapshots/snapshot-directory.ts";
import { SystemCrypto } from "../../../../../src/system/io/system-crypto.ts";
import { openStoppedNodes } from "../../../../../src/tools/backup/recovery/stopped-nodes.ts";
import { runWith } from "../../../../framework/processes/run-at.ts";
import { tempDirectory } from "../../../../framework/scope.ts";
import { bytesOf, crypto, deps } from "../../../../framework/storage/storage-fixture.ts";
import {
  batchAt,
  genesisOf,
  type Left,
  MADE_MS,
  makeLeft,
  memberChange,
  putAt,
  puts,
} from "../../../left-directory.ts";

const dir = tempDirectory(t);
let made = 0;

async function left(what: Left): Promise<string> {
  made++;
  const path = join(dir, `left-${made}`);
  await makeLeft(path, what);
  return path;
}

const kvadm = (...argv: string[]) => runWith(KVADM, argv);

async function planned(...paths: string[]) {
  const { status, stdout, stderr } = await kvadm("recover", ...paths, "--dry-run", "-o", "json");
  return { status, stderr, plan: stdout === "" ? undefined : JSON.parse(stdout) };
}

/** Recovers, restores, and gives the keys that the new cluster begins with. */
async function recovered(...paths: string[]) {
  made++;
  const file = join(dir, `${made}.snap`);
  const result = await kvadm("recover", ...paths, "--out", file, "--unsafe");
  const keys = new Map<string, string>();
  if (result.status !== 0) return { ...result, keys };
  const home = join(dir, `new-${made}`);
  const restored = await kvadm("snapshot", "restore", file, "--single", "--data-dir", home);
  if (restored.status !== 0) throw new Error(restored.stderr);
  const storage = await openDataDirectory(home, deps);
  for (const [key, { value }] of storage.state(ROOT_GROUP).range(new Uint8Array(0), undefined))
    keys.set(new TextDecoder().decode(key), new TextDecoder().decode(value));
  await storage.close();
  return { ...result, keys };
}

/** The contents of all files except LMDB's table of readers. */
function contentsOf(path: string): string {
  const hash = createHash("sha256");
  for (const name of readdirSync(path, { recursive: true, encoding: "utf8" }).sort()) {
    if (name.endsWith("lock.mdb")) continue;
    hash.update(name);
    if (name.endsWith(".mdb") || !name.includes("-")) {
      try {
        hash.update(readFileSync(join(path, name)));
      } catch {
        hash.update("a directory");
      }
    }
  }
  return hash.digest("hex");
}

async function tamper(
  path: string,
  table: "entries" | "keys",
  key: Uint8Array,
  change: (value: Uint8Array) => Uint8Array | undefined,
): Promise<void> {
  const isLog = table === "entries";
  const where = join(path, isLog ? "log" : "state-1");
  const tables = isLog ? LOG_TABLES : STATE_TABLES;
  const environment = new LmdbEnvironment({ path: where, tables, mode: "write" });
  const value = environment.get(table, key);
  if (value === undefined) throw new Error("there is no such row");
  await environment.commit([{ table, key, value: change(value.slice()) }]);
  await environment.close();
}

const flipped = (value: Uint8Array): Uint8Array => value.with(value.length - 1, (value.at(-1) ?? 0) ^ 1);
const entry = (at: number): Uint8Array => entryKey(ROOT_GROUP, slot(at), 0);

t.test("accepted values not known to be chosen are recovered, and the directory is unchanged", async (t) => {
  const path = await left({ node: 1, slots: puts(6), learned: 5, flushed: 3 });
  const before = contentsOf(path);
  const { status, keys, stdout, stderr } = await recovered(path);
  t.match({ status, stderr }, { status: 0, stderr: "" });
  t.same([...keys.keys()], ["k1", "k2", "k3", "k4", "k5", "k6"]);
  t.match(stdout, /\naccepted +slots 5 to 6: not known to be chosen, but included/);
  t.match(
    stdout,
    /\nmay be lost +any writes from slot 7 onward that were acknowledged by a quorum excluding n1/,
  );
  t.equal(contentsOf(path), before);
  t.same(
    readdirSync(dir).filter((name) => name.includes("scratch") || name.includes("part")),
    [],
  );
});

t.test(
  "a directory that has lost its journal gives the rest, also a state that is ahead of its log",
  async (t) => {
    const path = await left({ node: 1, voters: 1, slots: puts(3), learned: 3 });
    const environment = new LmdbEnvironment({ path: join(path, "log"), tables: LOG_TABLES, mode: "write" });
    await environment.commit([journalOperation(crypto, FIRST_POSITION)]);
    await environment.close();
    rmSync(join(path, "log", "journal"));
    const { keys, stdout } = await recovered(path);
    t.same([...keys.keys()], ["k1", "k2", "k3"]);
    t.match(stdout, /\nmay be lost +the last writes that n1 acknowledged, because it has lost its journal/);
    const later = await left({ node: 1, voters: 1, slots: puts(5), learned: 6 });
    cpSync(join(later, "state-1"), join(path, "state-1"), { recursive: true });
    t.same([...(await recovered(path)).keys.keys()], ["k1", "k2", "k3", "k4", "k5"]);
  },
);

t.test("a dry run says what is there and what may be lost, and writes nothing", async (t) => {
  const path = await left({ node: 1, slots: puts(6), learned: 5, flushed: 3 });
  const names = readdirSync(dir).filter((name) => !name.startsWith("left-"));
  const { status, plan } = await planned(path);
  t.equal(status, 0);
  t.match(plan, {
    kind: "recovery",
    dry_run: true,
    cluster_id: "07".repeat(32),
    directories: [{ path, node: "n1", id: 1, role: "voter", first_kept: 1, learned: 5, end: 7, faults: [] }],
    members: [
      { name: "n1", is_here: true },
      { name: "n2", is_here: false },
      { name: "n3", is_here: false },
    ],
    ...{ base: "state-1 of n1", base_watermark: 3, chosen: 5, end: 7, accepted_only: 2 },
    ...{ stop: "end", given_up: 0, given_up_chosen: 0, doubtful: [] },
    last_write: new Date(MADE_MS + 6).toISOString(),
  });
  t.equal(plan.may_be_lost.length, 2);
  const level = await left({ node: 1, slots: puts(6), learned: 7 });
  t.match((await planned(level)).plan, {
    base_watermark: 7,
    last_write: new Date(MADE_MS + 6).toISOString(),
  });
  const cut = await left({ node: 1, slots: puts(6), learned: 7, firstKept: 7 });
  const { plan: planOfCut } = await planned(cut);
  t.match(planOfCut, { end: 7, cluster_time: new Date(MADE_MS + 6).toISOString() });
  t.notOk("last_write" in planOfCut, "the log has been truncated since");
  t.same(
    readdirSync(dir).filter((name) => !name.startsWith("left-")),
    names,
  );
});

t.test(
  "several directories are merged as phase 1 would: the highest ballot for each slot, wherever it is",
  async (t) => {
    const mine = [...puts(3), putAt(4, "four", "old"), putAt(5, "five", "mine"), undefined];
    const other = { ...putAt(4, "four", "new"), round: 2 };
    const theirs = [...puts(3), other, undefined, putAt(6, "six", "theirs")];
    const one = await left({ node: 1, voters: 5, slots: mine, learned: 3, flushed: 2 });
    const two = await left({ node: 2, voters: 5, slots: theirs, learned: 4, flushed: 3 });
    const { status, keys } = await recovered(one, two);
    t.equal(status, 0);
    t.same(Object.fromEntries(keys), {
      ...{ k1: "as written", k2: "as written", k3: "as written" },
      ...{ four: "new", five: "mine", six: "theirs" },
    });
    const alone = await planned(one);
    t.match(alone.plan, { end: 6, stop: "end", base: "state-1 of n1" });
    const gap = await planned(two);
    t.match(
      gap.plan,
      { end: 5, stop: "gap", given_up: 1 },
      "nothing is taken from beyond a slot that is missing",
    );
    t.match((await planned(one, two)).plan, { end: 7, base: "state-1 of n2", chosen: 4 });
  },
);

t.test("a repeated request is executed once, and membership entries do not affect the data", async (t) => {
  const [first, second, third] = puts(3);
  const leaving = memberChange(without(genesisOf(3), nodeId(3)));
  const slots = [first, second, third, second, leaving, putAt(6, "k6", "after it")];
  const path = await left({ node: 1, slots, learned: 4, flushed: 3 });
  const { plan } = await planned(path);
  t.match(plan, { end: 7, members: [{ name: "n1" }, { name: "n2" }] });
  t.equal(plan.members.length, 2);
  const { status, stdout } = await recovered(path);
  t.equal(status, 0);
  t.match(stdout, /4 keys at revision 4;/);
});

t.test("a damaged record is reported, and not treated as empty", async (t) => {
  const path = await left({ node: 1, slots: puts(8), learned: 5, flushed: 3 });
  await tamper(path, "entries", entry(6), flipped);
  const { plan } = await planned(path);
  t.match(plan, { end: 6, stop: "damaged", given_up: 2, given_up_chosen: 0 });
  t.match(plan.directories[0].faults, [/1 log records are damaged or missing: slots 6/]);
  t.match(plan.may_be_lost.join("\n"), /slot 6, whose record cannot be read, and 2 later slots/);

  const chosen = await left({ node: 1, slots: puts(8), learned: 7, flushed: 3 });
  await tamper(chosen, "entries", entry(4), flipped);
  t.match((await planned(chosen)).plan, { end: 4, stop: "damaged", given_up_chosen: 3 });
  t.match(
    (await planned(chosen)).plan.may_be_lost.join("\n"),
    /definitely lost: 3 chosen slots from slot 4 on/,
  );

  const lost = await left({ node: 1, slots: puts(8), learned: 5 });
  await tamper(lost, "entries", entry(7), () => undefined);
  t.match((await planned(lost)).plan, { end: 7, stop: "damaged" }, "nor is one whose row is gone");
});

t.test("another directory's value stands for a damaged record, and the slot is named", async (t) => {
  const one = await left({ node: 1, voters: 5, slots: puts(8), learned: 5 });
  const two = await left({ node: 2, voters: 5, slots: puts(8), learned: 5 });
  await tamper(one, "entries", entry(6), flipped);
  const { plan } = await planned(one, two);
  t.match(plan, { end: 9, stop: "end", doubtful: [6] });
  t.equal((await recovered(one, two)).keys.size, 8);
});

t.test("a damaged state is replaced by a snapshot, or by the log, and never taken as it is", async (t) => {
  const key = userKey(ROOT_GROUP, bytesOf("k2"));
  const path = await left({ node: 1, slots: puts(6), learned: 5, flushed: 3, hasSnapshot: true });
  await tamper(path, "keys", key, flipped);
  const result = await recovered(path);
  t.match(result, {
    status: 0,
    stderr: /^warning: cannot recover from state-1 of n1: a record of its keys failed verification\n$/,
    stdout: /\nbegins with +snapshot-1 of n1: slots below 3, 2 keys\n/,
  });
  t.equal(result.keys.size, 6);

  const gone = await left({ node: 1, slots: puts(6), learned: 5, flushed: 3 });
  await tamper(gone, "keys", key, () => undefined);
  t.match(await recovered(gone), {
    status: 0,
    stderr: /it holds 1 keys instead of 2/,
    stdout: /\nbegins with +the log of n1 alone: slots below 1, 0 keys\n/,
  });
});

t.test(
  "less than was planned is not taken without being asked for, and an empty cluster never",
  async (t) => {
    const path = await left({ node: 1, slots: puts(6), learned: 5, flushed: 3 });
    await tamper(path, "entries", entry(2), flipped);
    await tamper(path, "keys", userKey(ROOT_GROUP, bytesOf("k2")), flipped);
    t.match((await planned(path)).plan, { base: "state-1 of n1", end: 7 });
    t.match(await recovered(path), {
      status: 7,
      stderr:
        /cannot recover from state-1 .*begins with the log of n1 alone and ends at slot 2, not 7: restore/,
    });
    rmSync(join(path, "state-1"), { recursive: true });
    t.match((await planned(path)).plan, { base: "the log of n1 alone", end: 2, given_up_chosen: 3 });
    await tamper(path, "entries", entry(1), flipped);
    t.match(await planned(path), { status: 7, stderr: /no usable state .* restore the last backup/ });
  },
);

t.test("a majority that is sound is to be started, not recovered", async (t) => {
  const paths = [1, 2].map((node) => left({ node, slots: puts(3), learned: 3 }));
  const [one = "", two = ""] = await Promise.all(paths);
  const both = await kvadm("recover", one, two, "--out", join(dir, "both.snap"), "--unsafe");
  t.match(both, { status: 8, stderr: /n1 and n2 are a majority .* start these nodes/ });
  t.match(await kvadm("recover", one, two, "--dry-run"), { status: 8, stdout: /\nbegins with/ });
  await tamper(two, "entries", entry(3), flipped);
  t.equal((await recovered(one, two)).status, 0, "one of them is damaged");
});

t.test("it is not done by accident", async (t) => {
  const path = await left({ node: 1, slots: puts(3), learned: 3 });
  const file = join(dir, "unsafe.snap");
  t.match(await kvadm("recover", path, "--out", file), { status: 8, stderr: /--dry-run, and add --unsafe/ });
  t.match(await kvadm("recover", path, "--unsafe"), { status: 2, stderr: /--out FILE/ });
  t.match(await kvadm("recover", path, "--out", "-", "--unsafe"), {
    status: 2,
    stderr: /requires a file name/,
  });
  writeFileSync(file, "something");
  t.match(await kvadm("recover", path, "--out", file, "--unsafe"), { status: 9, stderr: /--force/ });
  t.match(await kvadm("recover", path, "--out", file, "--unsafe", "--force"), { status: 0 });
  t.match(await kvadm("snapshot", "verify", file), { status: 0 });
  const nowhere = join(dir, "nowhere");
  const mistyped = await kvadm("recover", path, "--out", join(nowhere, "x.snap"), "--unsafe");
  t.match(mistyped, { status: 9, stdout: "", stderr: /cannot write .*ENOENT; choose a writable location/ });
  t.notOk(existsSync(nowhere));
});

t.test("a directory that is in use, none, or of another cluster is refused", async (t) => {
  const path = await left({ node: 1, slots: puts(3), learned: 3 });
  const storage = await openDataDirectory(path, deps);
  t.match(await planned(path), { status: 8, stderr: /in use/ });
  await storage.close();
  t.match(await planned(join(dir, "nowhere")), { status: 9, stderr: /does not exist/ });
  t.match(await planned(dir), { status: 8, stderr: /not a kvd data directory/ });
  const stranger = await left({ node: 2, slots: puts(3), learned: 3, cluster: 8 });
  t.match(await planned(path, stranger), { status: 2, stderr: /different clusters/ });
  {
    await using _held = await openStoppedNodes([path], new SystemCrypto());
    t.match(await planned(path), { status: 8, stderr: /in use/ });
  }
  const copy = await left({ node: 1, slots: puts(2), learned: 2 });
  t.match(await planned(path, path), { status: 2, stderr: /n1's directory .* is specified twice/ });
  t.match(await planned(path, copy), { status: 2, stderr: /both belong to n1: specify only the newer one/ });
});

t.test("a state is recovered without its log, with a warning", async (t) => {
  for (const lose of [
    (log: string) => rmSync(log, { recursive: true }),
    (log: string) => rmSync(join(log, "data.mdb")),
    (log: string) => writeFileSync(join(log, "data.mdb"), "x".repeat(20_000)),
  ]) {
    const path = await left({ node: 1, voters: 1, slots: puts(4), learned: 5, flushed: 3 });
    lose(join(path, "log"));
    const before = contentsOf(path);
    const { keys, ...result } = await recovered(path);
    t.match(result, {
      status: 0,
      stderr: /warning: n1 has lost its log/,
      stdout: /may be lost +the last writes/,
    });
    t.same([...keys.keys()], ["k1", "k2"]);
    t.equal(contentsOf(path), before);
    markQuarantined(path, "its state is wrong");
    t.match(await planned(path), { status: 7, stderr: /nothing can be recovered/ });
  }
});

t.test("a state without a log continues with another node's log, and an empty one is refused", async (t) => {
  const one = await left({ node: 1, slots: puts(3), learned: 4 });
  const two = await left({ node: 2, slots: puts(6), learned: 7, firstKept: 3 });
  const empty = await left({ node: 3, slots: puts(3), learned: 4, flushed: 1 });
  for (const lost of [join(one, "log"), join(two, "state-1"), join(empty, "log")])
    rmSync(lost, { recursive: true });
  t.equal((await recovered(one, two)).keys.size, 6);
  t.match(await planned(empty), { status: 7, stderr: /lost its log.*nothing can be recovered/ });
});

t.test("a retired directory is taken with a warning, a quarantined state is not taken", async (t) => {
  const path = await left({ node: 1, slots: puts(4), learned: 4, flushed: 3, hasSnapshot: true });
  markRetired(path, "others remember more of this node than its disk does");
  const { status, plan } = await planned(path);
  t.equal(status, 0);
  t.match(plan.directories[0].faults, [/^retired: others remember more/]);
  markQuarantined(path, "its state is wrong");
  const quarantined = await planned(path);
  t.match(quarantined.plan, { base: "the log of n1 alone" });
  t.match(quarantined.plan.directories[0].faults, [/^retired/, /fenced: its state is wrong/]);
});

t.test("logs that contradict each other are not recovered together", async (t) => {
  const one = await left({ node: 1, voters: 5, slots: puts(4), learned: 5, flushed: 2 });
  const other = [...puts(2), putAt(3, "three", "other"), ...puts(4).slice(3)];
  const two = await left({ node: 2, voters: 5, slots: other, learned: 5, flushed: 2 });
  t.match(await recovered(one, two), {
    status: 7,
    stderr: /n1 and n2 hold different values for slot 3, which must never happen/,
  });
  t.equal((await recovered(one)).status, 0);
});

t.test("a state that does not lead to a log's digest is not taken", async (t) => {
  const astray = [...puts(1), putAt(2, "k2", "astray"), ...puts(4).slice(2)];
  const path = await left({ node: 1, slots: puts(4), learned: 5, flushed: 3, applied: astray });
  const { status, stderr, keys } = await recovered(path);
  t.match(
    { status, stderr },
    { status: 0, stderr: /state-1 of n1: the digest at slot 5 does not match the digest on n1/ },
  );
  t.equal(keys.get("k2"), "as written", "the log is whole");
  const level = await left({ node: 1, slots: puts(4), learned: 5, applied: astray });
  t.match((await planned(level)).plan, {
    base: "the log of n1 alone",
    directories: [{ faults: ["state-1 is unusable: it does not belong to the log"] }],
  });
});

t.test("damage in the scratch directory is blamed on this disk, and leaves no file", async (t) => {
  const path = await left({ node: 1, slots: puts(6), learned: 5, flushed: 3 });
  const before = [contentsOf(path), readdirSync(dir)];
  t.capture(SnapshotDirectory.prototype, "chunk", () => undefined);
  t.match(await recovered(path), { status: 9, stderr: /scratch directory was damaged .*: check this disk/ });
  t.strictSame([contentsOf(path), readdirSync(dir)], before);
});

t.test("the keys that an unfinished range delete has yet to remove are not counted", async (t) => {
  const range = { start: bytesOf("k1"), end: bytesOf("k5"), scope: undefined };
  const deletion = batchAt(
    6,
    { kind: "clear-range", ...range, limit: 0, stepKeys: 1 },
    { clusterVersion: CLUSTER_LATEST, bindings: encodeBindings([{ principal: "", hash: "h".repeat(32) }]) },
  );
  const path = await left({ node: 1, slots: [...puts(5), deletion], learned: 7 });
  const file = join(dir, "deleting.snap");
  const keysBy = async (...words: string[]) => JSON.parse((await kvadm(...words, "-o", "json")).stdout).keys;
  t.equal(await keysBy("recover", path, "--out", file, "--unsafe"), 1);
  t.equal(await keysBy("snapshot", "inspect", file), 4, "the file still has them");
  t.equal(await keysBy("snapshot", "verify", file), 1);
  t.equal(await keysBy("snapshot", "restore", file, "--single", "--data-dir", join(dir, "deleting")), 1);
});
