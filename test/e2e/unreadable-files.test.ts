import { mkdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import t from "tap";
import { present } from "../../src/base/assert.ts";
import { openClient } from "../../src/client/open.ts";
import { DevCluster } from "../../src/dev/cluster.ts";
import { unfinished } from "../../src/storage/directory/text-files.ts";
import { SECRETS_FILE } from "../../src/storage/format/schema.ts";
import { withDirectory } from "./with-cluster.ts";

t.test("a node keeps serving when files that it does not store data in fail", (t) =>
  withDirectory(async (directory) => {
    const keyLog = join(directory, "key-log");
    const startArguments = ["--key-log", keyLog];
    const dir = join(directory, "nodes");
    const cluster = await DevCluster.up({ dir, nodes: 1, isEncrypted: true, startArguments });
    const client = await openClient({ ...cluster.access, timeoutMs: 20_000 });
    try {
      const node = present(cluster.list()[0], "there is one node");
      const address = present(cluster.addresses()[0], "there is one node");
      rmSync(keyLog);
      mkdirSync(keyLog);
      mkdirSync(join(node.dir, unfinished(SECRETS_FILE)));
      // The node measures every state's file. A loop of links stops root, too.
      symlinkSync("state-99", join(node.dir, "state-99"));
      const log = (): string => readFileSync(node.log, "utf8");
      while (!/disk_not_measured|fatal/.test(log())) await setTimeout(50);
      t.equal((await client.put("a", "1")).version, 1);
      t.match(log(), /disk_not_measured.*ELOOP/);
      t.match(log(), /key_log_not_written.*EISDIR/);
      await t.rejects(client.operator.changeKeys(address, { kind: "new-pair" }), /cannot save its keys/);
      t.equal((await client.put("a", "2")).version, 2);
    } finally {
      client.close();
      await cluster.down();
    }
  }),
);
