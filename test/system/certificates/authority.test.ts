import { spawnSync } from "node:child_process";
import { generateKeyPairSync, type X509Certificate } from "node:crypto";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { certifiedHost } from "../../../src/cli/kvadm/secrets/certificate-options.ts";
import { Authority } from "../../../src/system/certificates/authority.ts";
import { signCertificate } from "../../../src/system/certificates/x509.ts";
import { certificatesIn, expiryMsOf, hostsOf, isSignedBy } from "../../../src/system/io/certificates.ts";
import { DAY_MS, issue } from "../../framework/certificates/site.ts";

const dir = mkdtempSync(join(tmpdir(), "kvd-authority-test-"));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));

const first = (text: string) => certificatesIn(text)[0] as X509Certificate;

function read(cert: string | undefined, key: string | undefined): Authority {
  writeFileSync(join(dir, "ca.crt"), cert ?? "");
  writeFileSync(join(dir, "ca.key"), key ?? "", { mode: 0o600 });
  return Authority.read(dir);
}

t.test("a node's certificate names its hosts and loopback, and a client's is for clients only", async (t) => {
  const authority = await Authority.create();
  const hosts = ["DB1.Example.", "bücher.example", "10.0.0.1", "[fe80::1%eth0]", "::ffff:10.0.0.2"];
  const node = first(await authority.forNode("n1", hosts.map(certifiedHost)));
  t.same(hostsOf(node).map(certifiedHost), [
    ...["db1.example", "xn--bcher-kva.example", "10.0.0.1", "fe80::1", "::ffff:a00:2"],
    ...["localhost", "127.0.0.1", "::1"],
  ]);
  const client = first(await authority.forClient("web", "ab"));
  t.same([node.keyUsage, client.keyUsage], [["1.3.6.1.5.5.7.3.1"], ["1.3.6.1.5.5.7.3.2"]]);
  t.same([authority.certificate.ca, node.ca, client.ca], [true, false, false]);
  t.equal(client.subject, "OU=kvd key ab\nCN=web");
  t.ok(isSignedBy(node, authority.certificate));
  t.notOk(isSignedBy(node, (await Authority.create()).certificate));
});

t.test("nothing outlasts its authority, and an extension keeps what was issued valid", async (t) => {
  const short = await Authority.create(DAY_MS);
  const node = first(await short.forNode("n1", []));
  t.equal(expiryMsOf(node), expiryMsOf(short.certificate));
  const long = await short.extended(15_000 * DAY_MS);
  t.ok(expiryMsOf(long.certificate) > Date.UTC(2050, 0), "also beyond the range of two-digit years");
  t.ok(isSignedBy(node, long.certificate));
  t.ok(isSignedBy(first(await long.forNode("n1", [])), short.certificate));
  const expired = await Authority.create(-60_000);
  await t.rejects(expired.forNode("n1", []), /expired on .* kvadm cert renew-authority/);
  await t.resolves((await expired.extended()).forNode("n1", []));
});

t.test("one's own RSA authority signs, from files with a BOM, CRLF and other certificates", async (t) => {
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const statement = { subject: { CN: "own" }, publicKey, expiryMs: Date.now() + DAY_MS };
  const own = signCertificate({ ...statement, use: { kind: "authority" } }, privateKey);
  const saved = (text: string) => `\ufeff${text.replaceAll("\n", "\r\n")}`;
  const other = (await Authority.create()).certificate;
  const key = privateKey.export({ type: "pkcs1", format: "pem" });
  const text = await read(saved(`${other}${own}`), saved(`${key}`)).forNode("n1", []);
  t.ok(isSignedBy(first(text), own));
  t.equal(certificatesIn(text).length, 3, "the node trusts both");
});

t.test("files that are no authority are refused by name", async (t) => {
  const [one, other] = [await Authority.create(), await Authority.create()];
  const [cert, key] = [one.files.get("ca.crt"), one.files.get("ca.key")];
  t.throws(() => read(cert, other.files.get("ca.key")), /ca\.crt' has no PEM certificate for the key/);
  t.throws(() => read(cert, cert), /ca\.key' is not an unencrypted PEM private key/);
  t.throws(() => read(cert?.replace(/\n.*\n/, "\n"), key), /ca\.crt' has a damaged certificate/);
  const client = await one.forClient("web", "ab");
  t.throws(() => read(client, client), /not a CA certificate/);
  chmodSync(join(dir, "ca.key"), 0o644);
  t.throws(() => read(cert, key), /is world-readable/);
  chmodSync(join(dir, "ca.key"), 0o600);
});

t.test("an intermediate authority issues, unless its root has expired", async (t) => {
  const { certificate, chain, pem } = issue("authority", "ours", issue("authority", "root", undefined, -0.5));
  await t.resolves(read(`${certificate}`, pem).forNode("n1", []));
  await t.rejects(read(chain, pem).forClient("web", "ab"), /TLS rejects a client certificate/);
});

const skip = spawnSync("openssl", ["version"]).status !== 0 && "needs openssl";

t.test("the extensions of one's own authority are respected", { skip }, async (t) => {
  function madeWith(extension: string): Authority {
    writeFileSync(
      join(dir, "ca.cnf"),
      `[req]\ndistinguished_name=dn\n[dn]\n[ca]\nbasicConstraints=CA:TRUE\nsubjectKeyIdentifier=hash\n${extension}\n`,
    );
    const line =
      "req -x509 -config ca.cnf -extensions ca -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=own -keyout -";
    const { stdout } = spawnSync("openssl", line.split(" "), { cwd: dir, encoding: "utf8" });
    return read(stdout, stdout);
  }
  const { certificate } = await madeWith("authorityKeyIdentifier=keyid:always,issuer:always").extended();
  t.ok(isSignedBy(certificate, certificate), "a renewal still names itself as its issuer");
  await t.rejects(
    madeWith("nameConstraints=permitted;DNS:example.org").forNode("n1", []),
    /TLS rejects a server/,
  );
  await t.rejects(madeWith("extendedKeyUsage=serverAuth").forClient("web", "ab"), /TLS rejects a client/);
});
