import { createPrivateKey } from "node:crypto";
import t from "tap";
import {
  ListenerCertificate,
  type ListenerConfig,
} from "../../../src/gateway/process/listener-certificate.ts";
import { Authority } from "../../../src/system/certificates/authority.ts";
import { extendCertificate } from "../../../src/system/certificates/x509.ts";
import { DAY_MS, type Issued, issue } from "../../framework/certificates/site.ts";

const root = issue("authority", "root", undefined, 5);
const node = issue("server", "n1", root, 3);
const at = (host: string) => ({ host, port: 2379 });
const day = (count: number): number => Date.now() + count * DAY_MS;

function loaded(
  { pem }: Pick<Issued, "pem">,
  config: Partial<ListenerConfig> = {},
  ca = "",
): ListenerCertificate {
  return new ListenerCertificate(
    { cert: pem, key: pem, ca },
    { listen: at("0.0.0.0"), tls: undefined, ...config },
  );
}

t.test("a certificate needs a valid chain, and must be meant for a server", async (t) => {
  t.equal(loaded(node).flaw(), undefined);
  t.match(loaded(node).flaw(day(4)), "its certificate expired on");
  t.match(loaded(node).flaw(day(-400)), "its certificate is not valid before");
  t.match(
    loaded(issue("server", "n1", issue("authority", "middle", root))).flaw(day(6)),
    "its CA expired on",
  );
  t.match(loaded(issue("client", "app", root)).flaw(), "not valid for servers");
});

t.test("an expired client CA counts only if clients have no alternative", async (t) => {
  const { chain } = issue("authority", "old", undefined, 1);
  t.match(loaded(node, { clientCert: "required" }, chain).flaw(day(2)), "its client CA expired");
  t.equal(loaded(node, { clientCert: "required" }, chain + root.chain).flaw(day(2)), undefined);
  t.equal(loaded(node, {}, chain).flaw(day(2)), undefined);
});

t.test("a certificate must be valid for every required host, and for no other", async (t) => {
  const pem = await (await Authority.create()).forNode("n1", ["192.0.2.9", "kv.example", "*.peers.example"]);
  const flawWith = (...requiredHosts: string[]) =>
    loaded({ pem }, { listen: at("192.0.2.1"), tls: { cert: "", key: "", requiredHosts } }).flaw();
  t.equal(flawWith(), undefined);
  t.equal(flawWith("192.0.2.9", "::1", "KV.example.", "n1.peers.example", "*.peers.example"), undefined);
  t.match(
    flawWith("kv.example", "192.0.2.1", "peers.example"),
    "not valid for 192.0.2.1, peers.example, which",
  );
});

t.test("an expired root needs its renewed copy, even under a reissued certificate", async (t) => {
  const authority = await Authority.create();
  const pem = (await authority.forNode("n1", [])).replace(`${authority.certificate}`, "");
  const key = createPrivateKey(authority.files.get("ca.key") ?? "");
  const copyUntil = (days: number) => `${extendCertificate(authority.certificate, day(days), key)}`;
  t.match(loaded({ pem: pem + copyUntil(-2) }).flaw(), /its CA expired.*into the chain/);
  t.match(loaded({ pem }, {}, copyUntil(-2)).flaw(), "its CA expired");
  t.equal(loaded({ pem: pem + copyUntil(9) }, {}, copyUntil(-2)).flaw(), undefined);
  t.match(loaded({ pem: pem + copyUntil(1) }).flaw(day(2)), "its CA expired");
});
