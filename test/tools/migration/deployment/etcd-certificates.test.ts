import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { Authority } from "../../../../src/system/certificates/authority.ts";
import { certificateProblems } from "../../../../src/tools/migration/deployment/etcd-certificates.ts";

t.test("the way back names each certificate that a client or peer would refuse", async (t) => {
  const directory = join(t.testdir(), "kubernetes/pki/etcd");
  const [path, ca] = [join(directory, "server.crt"), join(directory, "ca.crt")];
  const [own, foreign] = await Promise.all([Authority.create(), Authority.create()]);
  mkdirSync(directory, { recursive: true });
  writeFileSync(ca, `${own.certificate}`);
  const files = Object.entries({ "cert-file": path, "key-file": path, "trusted-ca-file": ca });
  const flags = new Map([...files, ...files.map(([flag, file]) => [`peer-${flag}`, file] as const)])
    .set("advertise-client-urls", "https://127.0.0.1:2379")
    .set("initial-advertise-peer-urls", "https://10.0.0.1:2380");
  const problemsWith = async (authority: Authority, host: string, hasPeers = true) => {
    writeFileSync(path, await authority.forNode("n1", [host]));
    return certificateProblems(flags, hasPeers);
  };

  t.match(
    await certificateProblems(flags, false),
    [/clients.*kubeadm init phase certs etcd-server/, /peers/],
    "etcd does not start without its files",
  );
  t.match(await problemsWith(foreign, "10.0.0.1"), [/clients would refuse/, /peers would refuse/]);
  t.match(await problemsWith(own, "10.0.0.2"), [/peers .* not valid for 10.0.0.1/]);
  t.strictSame(await problemsWith(own, "10.0.0.2", false), []);
  t.strictSame(await problemsWith(own, "10.0.0.1"), []);
  t.capture(Date, "now", () => Date.UTC(2200));
  t.match(await certificateProblems(flags, true), [
    /expired on .*kubeadm certs renew etcd-server/,
    /expired/,
  ]);
});
