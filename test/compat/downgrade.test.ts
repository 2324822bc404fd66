// Until an upgrade is finished, this release may store only what the release before it reads. If a test here fails, make
// the new command, row or effect depend on the cluster version.

import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import t from "tap";
import { intervalOf } from "../../src/client/arguments/key-bytes.ts";
import { CLUSTER_0_13 } from "../../src/core/base/cluster-version.ts";
import { clearOperation } from "../../src/core/calls/clear.ts";
import { admissionRefusal, type Load } from "../../src/node/runtime/writes/writes.ts";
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
  "0.13.0": storedBy("0.13.0"),
};

const UNFINISHED: Load = {
  commandBytes: 0,
  timeMs: 1_000_000,
  isFull: false,
  principals: 0,
  clusterVersion: CLUSTER_0_13,
  noSpace: undefined,
};

t.test("a guarded range delete requires a finished upgrade, and a plain one does not", async (t) => {
  const refusal = (createdBefore?: number) =>
    admissionRefusal(
      command(clearOperation(intervalOf({ prefix: "a" }), { limit: 0, createdBefore }), { sequence: 1 }),
      UNFINISHED,
    );
  t.match(refusal(5), { message: /kvadm upgrade/ });
  t.equal(refusal(), undefined);
});

t.test("a backup's problem requires a finished upgrade, and its time does not", async (t) => {
  const refusal = (report: { untilMs: number; problem?: number }) =>
    admissionRefusal(
      command({ kind: "note-backup", name: "remote:a", ...report }, { sequence: 1 }),
      UNFINISHED,
    );
  t.match(refusal({ untilMs: 0, problem: 2 }), { message: /kvadm upgrade/ });
  t.equal(refusal({ untilMs: 2 }), undefined);
});

t.test(
  "0.13.0 knows every kind of command and row, except those that wait for the cluster version",
  async (t) => {
    t.strictSame(
      [...storedNames()].filter((name) => !RELEASED["0.13.0"].names.includes(name)),
      [
        "operation 40 field 10 positiveIfAny",
        "operation 30 field 6 positiveIfAny",
        "message Batch field 8 double",
      ],
    );
  },
);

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
