import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { present } from "../../src/core/base/assert.ts";
import { trustIn } from "../../src/node/settings/inherited.ts";
import { issue, revocationList } from "../framework/certificates/site.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

t.test(
  "a node starts with a long revocation list, and has an alarm for as long as a new one is unusable",
  async (t) => {
    const directory = tempDirectory(t);
    const root = issue("authority", "root");
    const lost = issue("client", "lost", root);
    const [pem, crl] = [join(directory, "node.pem"), join(directory, "list")];
    writeFileSync(pem, issue("server", "n1", root).pem, { mode: 0o600 });
    writeFileSync(crl, revocationList(lost, 150_000));
    const files = ["tls-cert", "tls-key", "tls-ca", "http-tls-cert", "http-tls-key"];
    const startArguments = [...files.flatMap((flag) => [`--${flag}`, pem]), "--tls-crl", crl];
    const cluster = await startCluster(t, { nodes: 1, isEncrypted: true, startArguments, hasHttp: true });
    const client = await cluster.client({ timeoutMs: 20_000 });
    const address = present(cluster.addresses()[0], "there is one node");
    const alarm = async () => (await client.status(address)).alarms.find((text) => text.includes("tls.crl"));
    t.equal(trustIn(await client.operator.certificates(address)).crl, "", "it would not fit in a message");
    t.equal(await alarm(), undefined);
    writeFileSync(crl, revocationList(lost).subarray(0, 90));
    t.match(
      await until("the alarm is raised", alarm),
      /^tls\.crl is unusable.* is not a complete revocation list/,
    );
    writeFileSync(crl, revocationList(lost));
    await until("the alarm ends", async () => (await alarm()) === undefined);
  },
);
