import t from "tap";
import { decodeShape, encodeShape } from "../../../src/core/base/shape.ts";
import { invalidReason } from "../../../src/core/kv/command.ts";
import {
  etcdLeaseId,
  LEASE_IDS,
  leaseIdsOf,
  parseLeaseId,
  showEtcdLeaseId,
} from "../../../src/core/kv/lease-id.ts";
import { fc } from "../../framework/fast-check.ts";

t.test("every 64-bit id is stored exactly, and has a positive safe number", async (t) => {
  const property = fc.property(fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n), (id) => {
    const ids = decodeShape(LEASE_IDS, encodeShape(LEASE_IDS, leaseIdsOf(id)));
    return (
      typeof ids !== "string" &&
      etcdLeaseId(ids) === id &&
      Number.isSafeInteger(ids.leaseId) &&
      ids.leaseId > 0 === (id !== 0n)
    );
  });
  await t.resolves(fc.assert(property));
});

t.test("ids that differ only in their high bits get different numbers", async (t) => {
  const numbers = Array.from(
    { length: 2 ** 16 },
    (_, high) => leaseIdsOf(BigInt.asIntN(64, BigInt(high) << 48n)).leaseId,
  );
  t.equal(new Set(numbers).size, numbers.length);
});

t.test("an id is read in decimal, and as etcdctl prints it", async (t) => {
  for (const id of [16n, 2n ** 53n - 1n, 7587862072907194127n, -4242424242424242424n])
    for (const text of [`${id}`, showEtcdLeaseId(id)]) t.same(parseLeaseId(text), leaseIdsOf(id), text);
  t.same(parseLeaseId(showEtcdLeaseId(-16n)), leaseIdsOf(-16n));
  t.same(parseLeaseId("0x10"), { leaseId: 16 });
  for (const text of ["", "-1", "abc", "1e3", "1.5", "0x", `${2n ** 63n}`])
    t.equal(parseLeaseId(text), undefined, text);
});

t.test(
  "a wide id must match its number, and waits for the upgrade of all members, as a long key does",
  async (t) => {
    const grant = { kind: "lease-grant", ttlMs: 1000, ...leaseIdsOf(-1n) } as const;
    t.equal(invalidReason(grant), undefined);
    t.match(invalidReason({ ...grant, leaseId: 7 }), { code: "bad_request" });
  },
);
