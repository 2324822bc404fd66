import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as asn from "@peculiar/asn1-x509";
import t from "tap";
import { revocationListsIn } from "../../../src/system/certificates/files.ts";
import { Revocations } from "../../../src/system/certificates/revocations.ts";
import { issue, revocationList } from "../../framework/certificates/site.ts";

const root = issue("authority", "Zürich root");
const branch = issue("authority", "branch", root);
const client = issue("client", "app", branch);
const chain = [client, branch, root].map(({ certificate }) => certificate);

function named(value: Partial<asn.AttributeValue>): asn.Name {
  const attribute = new asn.AttributeTypeAndValue({ type: "2.5.4.3", value: new asn.AttributeValue(value) });
  return new asn.Name([new asn.RelativeDistinguishedName([attribute])]);
}

t.test("an authority is revoked however the list spells its issuer", async (t) => {
  for (const value of [
    { utf8String: " ZÜRICH   Root" },
    { utf8String: "Zu\u0308rich root" },
    { bmpString: "Zürich root" },
    { teletexString: "Zürich root" },
    { universalString: "Zürich root" },
  ]) {
    const list = revocationList(branch, 0, { issuer: named(value) });
    t.ok(new Revocations([list]).hasAnyOf(chain.slice(0, 2)), JSON.stringify(value));
  }
});

t.test("a list under another name revokes an authority only if its issuer has signed it", async (t) => {
  const issuer = named({ printableString: "renamed" });
  const revokes = (signer: typeof root) =>
    new Revocations([revocationList(branch, 0, { issuer, signer })]).hasAnyOf(chain);
  t.equal(revokes(root), true);
  t.equal(revokes(branch), false);
});

t.test("a list of over 16 MiB revokes its last entry, and nobody else", async (t) => {
  const dir = mkdtempSync(join(tmpdir(), "kvd-crl-test-"));
  t.teardown(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, "list"), revocationList(client, 450_000));
  const lists = revocationListsIn(join(dir, "list"));
  t.ok(Buffer.concat(lists).length > 16 * 2 ** 20);
  const revoked = new Revocations(lists);
  t.equal(revoked.hasAnyOf(chain), true);
  t.equal(revoked.hasAnyOf(chain.slice(1)), false);
});
