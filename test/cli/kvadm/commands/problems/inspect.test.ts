import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { slotLine } from "../../../../../src/cli/kvadm/commands/problems/inspect.ts";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { openClient } from "../../../../../src/client/open.ts";
import { BALLOT_ZERO, ballot, nodeId, slot } from "../../../../../src/core/base/ids.ts";
import type { Operation } from "../../../../../src/core/kv/command.ts";
import type { Value } from "../../../../../src/core/paxos/value.ts";
import { encodeBatch, encodeCommand } from "../../../../../src/core/wire/commands/command-codec.ts";
import { startCluster } from "../../../../framework/clusters/test-cluster.ts";
import { runWith } from "../../../../framework/processes/run-at.ts";
import { tempDirectory } from "../../../../framework/scope.ts";

const lineOf = (value: Value) =>
  slotLine({ slot: slot(7), ballot: ballot(12, nodeId(1)), value, chosen: false });
const bytes = (text: string) => new TextEncoder().encode(text);

const dir = tempDirectory(t);
const nodes = join(dir, "nodes");
const path = join(nodes, "n1");

const kvadm = (...argv: string[]) => runWith(KVADM, argv);

const cluster = await startCluster(t, { dir: nodes, nodes: 1 });
const client = await openClient({ endpoints: cluster.addresses() });
await client.put("colour", "green", { timeoutMs: 60_000 });
await client.put(Uint8Array.of(0xff), "", { timeoutMs: 60_000 });
client.close();
const running = await kvadm("inspect", path);
await cluster.kill("n1");

t.test("a directory's owner is shown while its node runs and afterwards", async (t) => {
  t.match(running, {
    status: 0,
    stdout: /^node +n1 \(id 1\)\ncluster +[0-9a-f]{64}\n(?:.*\n)*damaged +none\n/,
  });
  const { status, stdout } = await kvadm("inspect", path, "-o", "json");
  t.equal(status, 0);
  t.match(JSON.parse(stdout), {
    kind: "data_directory",
    node: "n1",
    members: [{ id: 1, name: "n1", role: "voter" }],
    log: { first_kept: 1, damaged: [] },
    state: {
      directory: "state-1",
      principals: 0,
      leader_lease_ms: 0,
      membership: { members: [{ name: "n1" }] },
    },
    snapshots: [],
    files: [
      { file: "ballast" },
      { file: "contact" },
      { file: "inode" },
      {},
      { file: "log/data.mdb" },
      { file: "log/journal" },
      {},
      { file: "state-1/data.mdb" },
      {},
    ],
  });
});

t.test("its log is listed slot by slot, and names no values", async (t) => {
  const { status, stdout } = await kvadm("inspect", path, "--log");
  t.equal(status, 0);
  t.match(stdout, /^SLOT +BALLOT +KIND +BYTES +COMMANDS +WHAT\n1 +1\.1 +membership/);
  t.match(
    stdout,
    /\n\d+ +1\.1 +batch +\d+ +1 +put "colour"\n(?:.*\n)*\d+ +1\.1 +batch +\d+ +1 +put "\\xff"\n$/,
  );
  t.notMatch(stdout, /green/);
  const first = JSON.parse(
    (await kvadm("inspect", path, "--log", "--from", "1", "--limit", "1", "-o", "json")).stdout,
  );
  t.match(first.slots, [{ slot: 1, ballot: "1.1", kind: "membership", commands: 0, what: "" }]);
});

t.test("a path that cannot be inspected is refused with its reason", async (t) => {
  t.match(await kvadm("inspect", path, "--from", "1"), { status: 2, stderr: /--log/ });
  t.match(await kvadm("inspect", path, "--log", "--limit", "0"), { status: 2, stderr: /'0' is not/ });
  t.match(await kvadm("inspect", join(dir, "none")), { status: 9, stderr: /does not exist/ });
  t.match(
    running.stdout,
    /\nstate +state-1 +slots below \d+ applied, digest \d+, hash [0-9a-f]+\n +revision \d+, /,
  );
  t.match(await kvadm("inspect", nodes), { status: 8, stderr: /not a kvd data directory/ });
});

t.test("a damaged record is counted, and is exit status 7", async (t) => {
  // Every copy: the journal may have one, and pages that are free now still hold older ones.
  for (const name of ["data.mdb", "journal"]) {
    const file = join(path, "log", name);
    const bytes = readFileSync(file);
    for (let at = bytes.indexOf("colour"); at !== -1; at = bytes.indexOf("colour", at + 1)) bytes[at] = 0x43;
    writeFileSync(file, bytes);
  }
  const { status, stdout } = await kvadm("inspect", path);
  t.equal(status, 7);
  t.match(stdout, /\ndamaged +1 slots: \d+\n/);
});

function batch(...operations: readonly Operation[]): Value {
  const commands = operations.map((operation, index) =>
    encodeCommand(
      { client: new Uint8Array(16), sequence: index + 1, acknowledged: 0, deadlineMs: 1_000 },
      operation,
    ),
  );
  return { kind: "batch", bytes: encodeBatch({ stampMs: 1, wallMs: 1, stampBallot: BALLOT_ZERO }, commands) };
}

t.test("a slot is shown with its ballot, its size and what it does", async (t) => {
  const compact: Operation = { kind: "compact", revision: 3 };
  const remove: Operation = { kind: "delete", key: bytes("a/b"), previous: false };
  t.match(lineOf(batch(remove, compact)), {
    slot: 7,
    ballot: "12.1",
    commands: 2,
    what: 'delete "a/b"; compact',
  });
  t.match(lineOf(batch(compact, compact, compact, compact, compact)), {
    what: "compact; compact; compact; and 2 more",
  });
  t.match(lineOf(batch()), { kind: "batch", commands: 0, what: "time alone" });
  t.match(lineOf({ kind: "noop", bytes: new Uint8Array() }), { kind: "noop", bytes: 0, what: "" });
});

t.test("a batch that does not decode is shown as such", async (t) => {
  t.match(lineOf({ kind: "batch", bytes: Uint8Array.of(0xff) }), { bytes: 1, what: /^malformed: / });
});
