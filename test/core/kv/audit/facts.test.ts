import t from "tap";
import {
  CLUSTER_0_13,
  CLUSTER_0_14,
  type ClusterVersion,
} from "../../../../src/core/base/cluster-version.ts";
import type { GroupId } from "../../../../src/core/base/ids.ts";
import { decodeShape, encodeShape } from "../../../../src/core/base/shape.ts";
import { type ClockEvent, clockText } from "../../../../src/core/kv/audit/clock-uncertainty.ts";
import {
  type Act,
  AUDIT_ENTRY,
  AUDIT_KINDS,
  AUDIT_NOTES,
  encodeNotes,
} from "../../../../src/core/kv/audit/entry.ts";
import { installationAct, withdrawalAct } from "../../../../src/core/kv/audit/withdrawals.ts";
import { SideLog } from "../../../../src/core/kv/side-log.ts";

const clock = (group: number, event: ClockEvent): Act => ({
  what: "setting",
  detail: clockText(group as GroupId, event),
  fact: { kind: "clock", group: group as GroupId, event },
});

const ACTS: readonly Act[] = [
  withdrawalAct("rotated", "web"),
  withdrawalAct("revoked", "web"),
  withdrawalAct("expired", "web"),
  installationAct("0123abcd"),
  clock(0, { kind: "stands", standsMs: 1_700_000_009_000, clockMs: 1_700_000_000_000 }),
  clock(7, { kind: "leaps", fromMs: 1_700_000_000_001, untilMs: 1_700_000_060_000 }),
  {
    what: "key",
    detail: "created web, read-only",
    fact: { kind: "principal", change: "created", id: "web" },
  },
  { what: "setting", detail: "set lease to off", fact: { kind: "leader-lease", ms: 0 } },
  { what: "member", detail: "began to remove n1 (epoch 4)", fact: { kind: "member-removal", name: "n1" } },
];

const stored = (version: ClusterVersion, act: Act) =>
  encodeNotes(version, [{ ...act, who: "", source: "", wallMs: 1 }]);

t.test(
  "at the version of 0.13.0 a note has no field for its fact, which is read from its text",
  async (t) => {
    for (const act of ACTS) {
      const bytes = stored(CLUSTER_0_13, act);
      t.equal(AUDIT_KINDS[bytes[4] ?? -1], act.what);
      t.match(decodeShape(AUDIT_NOTES, bytes), [{ fact: act.fact }]);
    }
  },
);

t.test("from 0.14.0 on, a fact does not depend on the wording", async (t) => {
  for (const act of ACTS)
    t.match(decodeShape(AUDIT_NOTES, stored(CLUSTER_0_14, { ...act, detail: "revoked other" })), [
      { fact: act.fact },
    ]);
});

t.test("the side log gives a backup job of 0.13.0 entries that it can read", async (t) => {
  const entry = {
    ...withdrawalAct("revoked", "web"),
    who: "",
    source: "",
    wallMs: 1,
    id: 1,
    droppedBefore: 0,
  };
  const [body, released] = [entry, { ...entry, fact: undefined }].map((one) => encodeShape(AUDIT_ENTRY, one));
  const log = new SideLog([], 0);
  log.closeSlot([{ table: "audit", id: 1, body }], { revision: 1, wallMs: 1, timeMs: 1 }, 0, true);
  t.notSame(body, released);
  t.match(log.page(1, true).entries, [{ change: { body } }]);
  t.match(log.page(1, false).entries, [{ change: { body: released } }]);
});
