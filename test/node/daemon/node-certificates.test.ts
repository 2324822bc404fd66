import { join } from "node:path";
import t from "tap";
import { NodeCertificates } from "../../../src/node/daemon/node-certificates.ts";
import { Authority } from "../../../src/system/certificates/authority.ts";
import { withDirectory } from "../../framework/clusters/with-cluster.ts";

const fits = (certificates: NodeCertificates, host: string) =>
  certificates.figures(host).get("certificate_fits_address");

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
