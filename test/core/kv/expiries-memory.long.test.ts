import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import t from "tap";
import {
  EXPIRIES_BYTES_MAX,
  EXPIRIES_MAX,
  KEY_BYTES_MAX,
  SHORT_NAME_BYTES,
  TTL_MS_MAX,
} from "../../../src/core/base/limits.ts";
import { Expiries, expiryBytes } from "../../../src/core/kv/expiries.ts";
import { ASSIGNED_LEASE_IDS_ABOVE } from "../../../src/core/kv/lease-id.ts";
import type { Expiry } from "../../../src/core/kv/state.ts";

setFlagsFromString("--expose-gc");
const collect: () => void = runInNewContext("gc");

function liveBytes(): number {
  collect();
  return getHeapStatistics().used_heap_size;
}

const idOf = (at: number) => ASSIGNED_LEASE_IDS_ABOVE + at;
const timeOf = (at: number) => 2 ** 40 + at;

/** Recovers a table, as a restart does. */
function recovered(leases: number, keys: number, nameBytes = 0, expiryOf = ttlOf): Expiries {
  return new Expiries({
    *leases() {
      for (let at = 0; at < leases; at++) {
        const owner = Buffer.from("a-principal-with-a-prefix").toString();
        // The largest form: V8 boxes such a TTL, and the id that an etcd client has chosen is a string.
        const wideLeaseId = `${2n ** 62n + BigInt(at)}`;
        yield { id: idOf(at), lease: { ttlMs: TTL_MS_MAX, expiresMs: timeOf(at), owner, wideLeaseId } };
      }
    },
    *expiries() {
      for (let at = 0; at < keys; at++)
        yield { key: Buffer.from(`${at}`.padStart(7, "0").padEnd(nameBytes, "x")), expiry: expiryOf(at) };
    },
  });
}

function ttlOf(at: number): Expiry {
  return { kind: "ttl", expiresMs: timeOf(at) };
}

const HALF = EXPIRIES_MAX / 2;
const LONG_NAMES_MAX = Math.floor(EXPIRIES_BYTES_MAX / expiryBytes(new Uint8Array(KEY_BYTES_MAX)));
const FULL_TABLES = {
  leases: () => recovered(EXPIRIES_MAX, 0),
  "keys with a TTL": () => recovered(0, EXPIRIES_MAX, SHORT_NAME_BYTES),
  "leases with one key each": () =>
    recovered(HALF, HALF, SHORT_NAME_BYTES, (at) => ({ kind: "lease", leaseId: idOf(at) })),
  "the longest names": () => recovered(0, LONG_NAMES_MAX, KEY_BYTES_MAX),
};

for (const [name, fill] of Object.entries(FULL_TABLES))
  t.test(`a full table of ${name} takes at most 220 MB, and can be released`, async (t) => {
    const before = liveBytes();
    const expiries = fill();
    const bytes = liveBytes() - before;
    t.ok(bytes <= 220e6, `${bytes} bytes`);
    t.ok(expiries.bytes <= EXPIRIES_BYTES_MAX);
    expiries.release();
    t.ok(liveBytes() - before < bytes / 100);
    t.equal(expiries.size, 0);
  });
