// Until an upgrade is finished, this release may store only what the release before it reads. If a test here fails, make
// the new command, row or effect depend on the cluster version.

import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import t from "tap";
import { txnOperation } from "../../src/client/arguments/txn.ts";
import {
  CLUSTER_0_5,
  CLUSTER_0_6,
  CLUSTER_0_12,
  CLUSTER_LATEST,
} from "../../src/core/base/cluster-version.ts";
import { ballot, nodeId } from "../../src/core/base/ids.ts";
import type { BackupProgress } from "../../src/core/kv/backup-holds.ts";
import type { Operation } from "../../src/core/kv/command.ts";
import { encodeBindings } from "../../src/core/kv/exactly-once/bindings.ts";
import { encodeBatch, encodeCommand } from "../../src/core/wire/commands/command-codec.ts";
import { admissionRefusal, type Load } from "../../src/node/runtime/requests/writes/writes.ts";
import { command } from "../framework/fixtures/test-state.ts";
import { type StoredForms, storedDigests, storedNames } from "./stored-forms.ts";

const storedBy = (release: string): StoredForms =>
  JSON.parse(gunzipSync(readFileSync(`test/compat/stored-${release}.json.gz`)).toString());
const RELEASED = {
  "0.5.0": storedBy("0.5.0"),
  "0.6.0": storedBy("0.6.0"),
  "0.7.0": storedBy("0.7.0"),
  "0.8.0": storedBy("0.8.0"),
  "0.9.0": storedBy("0.9.0"),
  "0.10.0": storedBy("0.10.0"),
  "0.11.0": storedBy("0.11.0"),
  "0.12.0": storedBy("0.12.0"),
};

const FINISH: Operation = { kind: "finish-upgrade", version: CLUSTER_LATEST };
/** Each name that 0.5.0 lacks, with an operation that stores it. */
const AFTER_FINISH: Readonly<Record<string, Operation>> = {
  "operation 24": FINISH,
  "operation 24 field 1 count": FINISH,
};

/** These optional fields only guide a leader. Earlier releases skip them, so they must change no row. */
const HINTS = [
  "operation 9 field 3 positiveIfAny",
  "operation 11 field 2 mark",
  "operation 11 field 3 positiveIfAny",
  "operation 30 field 2 positiveIfAny",
  "operation 30 field 3 positiveIfAny",
  "operation 30 field 4 positiveIfAny",
  "operation 30 field 5 backupName",
];

const UNFINISHED: Load = {
  commandBytes: 0,
  timeMs: 1_000_000,
  isFull: false,
  expiries: 0,
  principals: 0,
  clusterVersion: CLUSTER_0_5,
  noSpace: undefined,
};

const SINCE_0_8 = [
  "operation 25",
  "operation 25 field 1 leaderPolicyChange",
  "operation 26",
  "operation 26 field 1 backupName",
];

t.test("every command and row kind unknown to 0.5.0 requires a finished upgrade", async (t) => {
  t.strictSame(
    [...storedNames()].filter((name) => !RELEASED["0.5.0"].names.includes(name)).sort(),
    [...Object.keys(AFTER_FINISH), ...SINCE_0_8, ...HINTS].sort(),
  );
  for (const [name, operation] of Object.entries(AFTER_FINISH)) {
    const asked = command(operation, { sequence: 1 });
    t.match(admissionRefusal(asked, UNFINISHED), { outcome: "not_applied", message: /kvadm upgrade/ }, name);
    t.equal(admissionRefusal(asked, { ...UNFINISHED, clusterVersion: CLUSTER_LATEST }), undefined, name);
  }
});

t.test("anything unknown to 0.6.0 is a skippable hint or requires a finished upgrade", async (t) => {
  t.strictSame(
    [...storedNames()].filter((name) => !RELEASED["0.6.0"].names.includes(name)).sort(),
    [...SINCE_0_8, ...HINTS].sort(),
  );
  const asked = command(
    { kind: "set-leader-policy", change: { preferred: [], movesForSpeed: false } },
    { sequence: 1 },
  );
  t.match(admissionRefusal(asked, { ...UNFINISHED, clusterVersion: CLUSTER_0_6 }), {
    message: /kvadm upgrade/,
  });
  t.equal(admissionRefusal(asked, { ...UNFINISHED, clusterVersion: CLUSTER_LATEST }), undefined);
});

t.test("a numeric comparison requires a finished upgrade, and equality does not", async (t) => {
  const refusal = (is: "<" | "=", clusterVersion: Load["clusterVersion"]) =>
    admissionRefusal(command(txnOperation({ if: [{ key: "a", is, value: 5 }] }), { sequence: 1 }), {
      ...UNFINISHED,
      clusterVersion,
    });
  t.match(refusal("<", CLUSTER_0_12), { message: /kvadm upgrade/ });
  t.same([refusal("=", CLUSTER_0_12), refusal("<", CLUSTER_LATEST)], [undefined, undefined]);
});

t.test("0.8.0 knows every kind of command and row", async (t) => {
  t.strictSame(
    [...storedNames()].filter((name) => !RELEASED["0.8.0"].names.includes(name)),
    [],
  );
});

for (const [release, stored] of Object.entries(RELEASED))
  t.test(`under the rules of ${release}, a log yields exactly the rows that ${release} stored`, async (t) => {
    const digests = storedDigests(stored.batches);
    t.ok(digests.length >= 1000);
    t.equal(
      digests.find((digest, at) => digest !== stored.digests[at]),
      undefined,
      "no slot differs",
    );
  });

t.test("a release that skips the hints for the leader stores the same rows", async (t) => {
  const digestsWith = (mark: BackupProgress, compaction: { force?: true; wanted?: number }) => {
    const operations: readonly Operation[] = [
      { kind: "advance-revision", to: 9 },
      { kind: "note-backup", untilMs: 0, ...mark },
      { kind: "compact", revision: 5, ...compaction },
    ];
    const bindings = encodeBindings([{ principal: "", hash: "h".repeat(32) }]);
    const head = {
      stampMs: 1,
      wallMs: 1,
      stampBallot: ballot(1, nodeId(1)),
      clusterVersion: CLUSTER_0_5,
      bindings,
    } as const;
    const batches = operations.map((operation, at) =>
      encodeBatch(head, [encodeCommand(command(operation, { sequence: at + 1 }).identity, operation)]),
    );
    return storedDigests(batches.map((bytes) => Buffer.from(bytes).toString("base64")));
  };
  const plain = digestsWith({}, {});
  t.match(plain, [/advance-revision/, /note-backup/, /compact/]);
  for (const compaction of [{ wanted: 8 }, { force: true } as const])
    t.strictSame(digestsWith({ backup: 1, needsFrom: 2, mapEpoch: 3 }, compaction), plain);
});
