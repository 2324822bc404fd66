import t from "tap";
import { certificateFindings } from "../../../src/tools/monitor/certificate-findings.ts";
import { polled } from "../../framework/fixtures/polled.ts";

const GOOD = { issuer_checksum: 7, authority_checksum: 9, certificate_fits_address: 1 };
const NONE = { issuer_checksum: 0 };
const found = (...members: object[]) =>
  certificateFindings(
    polled(members.map((one) => ({ measures: { figures: new Map(Object.entries(one)) } }))),
  );

t.test("the one member with an unusable certificate is named", async (t) => {
  for (const [odd, evidence] of [
    [NONE, "no usable certificate"],
    [{ issuer_checksum: 8 }, "a different CA"],
    [{ ...GOOD, authority_checksum: 8 }, "a different CA"],
    [{ ...GOOD, certificate_fits_address: 0 }, "not valid for its address"],
  ] as const)
    t.match(found(odd, GOOD, GOOD), [{ subject: "n1", evidence, remedy: "kvadm cert renew n1" }]);
});

t.test("a cluster without certificates is fine, and so are members that report less", async (t) => {
  t.same(found(NONE, NONE, NONE), []);
  t.same(found(GOOD, { issuer_checksum: 7 }, {}), []);
});

t.test("a damaged certificate is named even if no member has a good one", async (t) => {
  t.match(found(NONE, { ...NONE, certificate_fits_address: 0 }), [{ subject: "n2", evidence: "is damaged" }]);
});
