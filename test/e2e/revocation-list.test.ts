import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { openClient } from "../../src/client/open.ts";
import { present } from "../../src/core/base/assert.ts";
import { trustIn } from "../../src/node/settings/inherited.ts";
import { DevCluster } from "../../src/tools/dev/cluster.ts";
import { issue, revocationList } from "../framework/certificates/site.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { until } from "../framework/until.ts";

t.test(
  "a node starts with a long revocation list, and has an alarm for as long as a new one is unusable",
  (t) =>
    withDirectory(async (directory) => {
      const root = issue("authority", "root");
      const lost = issue("client", "lost", root);
      const [pem, crl] = [join(directory, "node.pem"), join(directory, "list")];
      writeFileSync(pem, issue("server", "n1", root).pem, { mode: 0o600 });
      writeFileSync(crl, revocationList(lost, 150_000));
      const files = ["tls-cert", "tls-key", "tls-ca", "http-tls-cert", "http-tls-key"];
      const startArguments = [...files.flatMap((flag) => [`--${flag}`, pem]), "--tls-crl", crl];
      const dir = join(directory, "nodes");
      const cluster = await DevCluster.up({ dir, nodes: 1, isEncrypted: true, startArguments });
      const client = await openClient({ ...cluster.access, timeoutMs: 20_000 });
      try {
        const address = present(cluster.addresses()[0], "there is one node");
        const alarm = async () =>
          (await client.status(address)).alarms.find((text) => text.includes("tls.crl"));
        t.equal(
          trustIn(await client.operator.certificates(address)).crl,
          "",
          "it would not fit in a message",
        );
        t.equal(await alarm(), undefined);
        writeFileSync(crl, revocationList(lost).subarray(0, 90));
        t.match(
          await until("the alarm is raised", alarm),
          /^tls\.crl is unusable.* is not a complete revocation list/,
        );
        writeFileSync(crl, revocationList(lost));
        await until("the alarm ends", async () => (await alarm()) === undefined);
      } finally {
        client.close();
        await cluster.down();
      }
    }),
);
