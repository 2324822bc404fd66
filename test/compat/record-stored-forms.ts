// Writes down what this build stores, for `downgrade.test.ts` of the next release. Run it on the commit of a release.

import { writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { CLUSTER_LATEST } from "../../src/core/base/cluster-version.ts";
import { ROOT_GROUP } from "../../src/core/base/ids.ts";
import { AUDIT_ENTRIES_MIN, LEASE_MS_MIN } from "../../src/core/base/limits.ts";
import { VERSION } from "../../src/core/base/version.ts";
import { CLIENT_BYTES, type Command, type Operation } from "../../src/core/kv/command.ts";
import { encodeBindings } from "../../src/core/kv/exactly-once/bindings.ts";
import { textBytes } from "../../src/core/kv/key-text.ts";
import { decodeCommand, encodeBatch, encodeCommand } from "../../src/core/wire/commands/command-codec.ts";
import { LoneReplica } from "../../src/lab/shards/lone-replica.ts";
import { CHANGE_KINDS, ChangeDraw } from "../../src/lab/workload/drawn-change.ts";
import { HotKeys } from "../../src/lab/workload/hot-keys.ts";
import { SeededRandom } from "../../src/lab/world/seeded-random.ts";
import { bal, crypto } from "../framework/storage/storage-fixture.ts";
import { type StoredForms, storedDigests, storedNames } from "./stored-forms.ts";

const SLOTS = 1200;
const SLOT_MS = 40;
const START_MS = 1_800_000_000_000;
/** The lab does not draw these. The mark of a backup begins the side log. */
const UNDRAWN: readonly Operation[] = [
  { kind: "note-backup", untilMs: 0 },
  { kind: "note-backup", untilMs: START_MS },
  { kind: "configure", leaderLeaseMs: LEASE_MS_MIN },
  { kind: "limit-audit", entries: AUDIT_ENTRIES_MIN },
  { kind: "put", key: textBytes("k".repeat(1900)), value: new Uint8Array(20_000), previous: false },
  { kind: "reset-time" },
];

const random = new SeededRandom(1);
const hot = new HotKeys();
const draw = new ChangeDraw(random, hot, () => `v${random.below(1000)}`);
const replica = new LoneReplica(ROOT_GROUP, crypto);
const batches: string[] = [];
let sequence = 0;
let last: Uint8Array | undefined;

function drawCommand(stampMs: number): Uint8Array {
  if (last !== undefined && random.isLucky(0.05)) return last;
  const operation = random.isLucky(0.02)
    ? random.pick(UNDRAWN)
    : draw.draw(random.pick(CHANGE_KINDS)).operation;
  const identity = { client: new Uint8Array(CLIENT_BYTES), sequence: ++sequence, deadlineMs: stampMs + 1000 };
  last = encodeCommand({ ...identity, acknowledged: Math.max(0, sequence - 8) }, operation);
  return last;
}

for (let at = 0; at < SLOTS; at++) {
  const stampMs = START_MS + at * SLOT_MS;
  const encoded = Array.from({ length: random.below(4) }, () => drawCommand(stampMs));
  const commands = encoded.map((bytes) => decodeCommand(bytes) as Command);
  const batch = {
    stampMs,
    wallMs: stampMs,
    stampBallot: bal(1),
    clusterVersion: CLUSTER_LATEST,
    commands,
    bindings: encodeBindings(
      commands.map(({ payload }) => ({ principal: "ada", hash: crypto.sha256Text(payload) })),
    ),
    sources: commands.map(() => "127.0.0.1"),
  } as const;
  batches.push(Buffer.from(encodeBatch(batch, encoded)).toString("base64"));
  for (const [index, outcome] of replica.apply(batch).outcomes.entries())
    if (outcome.kind === "result") hot.onResult((commands[index] as Command).operation, outcome.result);
}

const forms: StoredForms = { names: [...storedNames()], batches, digests: storedDigests(batches) };
writeFileSync(`test/compat/stored-${VERSION}.json.gz`, gzipSync(JSON.stringify(forms)));
