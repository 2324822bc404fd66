import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { NodeCertificates } from "../../../src/node/daemon/node-certificates.ts";
import { Authority } from "../../../src/system/certificates/authority.ts";
import { expiryMsOf } from "../../../src/system/io/certificates.ts";
import { DAY_MS } from "../../framework/certificates/site.ts";
import { withDirectory } from "../../framework/clusters/with-cluster.ts";

const fits = (certificates: NodeCertificates, host: string) =>
  certificates.metrics(host).get("certificate_fits_address");

t.test("a certificate must name the node's address, unless another tool has issued it for a name", (t) =>
  withDirectory(async (data_dir) => {
    const [authority, cert] = [await Authority.create(), join(data_dir, "tls.pem")];
    const withSettings = (tls: object) => new NodeCertificates({ data_dir, tls, http: undefined }, () => {});
    const [managed, own] = [withSettings({}), withSettings({ cert, key: cert })];
    t.equal(fits(managed, "10.0.0.1"), undefined);
    managed.install(await authority.forNode("n1", ["10.0.0.1", "fe80::1", "db.example"]));
    const hosts = ["10.0.0.1", "fe80::1%eth0", "DB.example.", "10.0.0.2", "other.example"];
    t.strictSame(
      hosts.map((host) => fits(managed, host)),
      [1, 1, 1, 0, 0],
    );
    t.equal(fits(own, "10.0.0.2"), undefined);
    managed.install(await authority.forNode("n1", ["10.0.0.1"]));
    t.equal(fits(own, "10.0.0.2"), 0);
  }),
);

t.test("a separate HTTPS certificate should name the node or its listener, unless that is on loopback", (t) =>
  withDirectory(async (data_dir) => {
    const cert = join(data_dir, "https.pem");
    writeFileSync(cert, await (await Authority.create()).forNode("n1", ["10.0.0.2"]));
    const fitsAt = (host: string) => {
      const http = { listen: { host, port: 7480 }, auth: undefined, tls: { cert, key: cert } };
      return fits(new NodeCertificates({ data_dir, tls: {}, http }, () => {}), "10.0.0.1");
    };
    t.strictSame(["0.0.0.0", "10.0.0.2", "127.0.0.1"].map(fitsAt), [0, undefined, undefined]);
  }),
);

t.test("a replaced CA certificate is remembered across restarts, while its key is trusted", (t) =>
  withDirectory(async (data_dir) => {
    const started = () => new NodeCertificates({ data_dir, tls: {}, http: undefined }, () => {});
    const previousAfter = async (authority: Authority, alsoTrusted = "") => {
      started().install((await authority.forNode("n1", [])) + alsoTrusted);
      return started().metrics(undefined).get("previous_authority_expiry_ms");
    };
    const [old, other] = [await Authority.create(50 * DAY_MS), await Authority.create()];
    t.strictSame([await previousAfter(old), await previousAfter(old)], [undefined, undefined]);
    for (const days of [400, 800])
      t.equal(await previousAfter(await old.extended(days * DAY_MS)), expiryMsOf(old.certificate));
    t.equal(await previousAfter(other, `${old.certificate}`), expiryMsOf(old.certificate));
    t.equal(await previousAfter(other), undefined);
  }),
);
