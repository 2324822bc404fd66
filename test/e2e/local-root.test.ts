import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { DevCluster } from "../../src/tools/dev/cluster.ts";
import { until } from "../until.ts";
import { runProgram } from "./programs.ts";
import { withDirectory } from "./with-cluster.ts";

t.test(
  "whoever can read a member's keys is an admin at every node, until it is removed",
  { timeout: 300_000 },
  async (t) => {
    await withDirectory(async (directory) => {
      const cluster = await DevCluster.up({ dir: directory, isEncrypted: true });
      const on = (node: string, program: "kvcli" | "kvadm", words: string) =>
        runProgram(program, words.split(" "), {
          timeoutMs: 90_000,
          environment: {
            KVD_SERVER_DATA_DIR: join(directory, node),
            XDG_CONFIG_HOME: directory,
            KVD_TIMEOUT: "60s",
          },
        });
      /** Leads a copy of n3's keys to the address of n1, under a member's name. */
      const copyKeys = (name: string): void => {
        mkdirSync(join(directory, "copy"), { recursive: true });
        cpSync(join(directory, "n3/keys"), join(directory, "copy/keys"));
        const contact = readFileSync(join(directory, "n1/contact"), "utf8");
        writeFileSync(join(directory, "copy/contact"), contact.replace("n1", name));
      };
      try {
        t.match(await on("n2", "kvcli", "put a 1"), { status: 0 });
        t.match(await on("n1", "kvcli", "history a"), { status: 0, stdout: /root@n2/ });
        const named = await on("n1", "kvcli", `get a -E ${cluster.endpoints()[0]}`);
        t.match(named, { status: 5, stderr: /only encrypted/ }, "the keys go to no endpoint that was named");
        copyKeys("n1");
        t.match(await on("copy", "kvcli", "get a"), { status: 5 }, "one member's keys are not another's");

        t.match(await on("n3", "kvadm", "member rotate-key n3"), { status: 0 });
        t.match(await on("n3", "kvadm", "cluster rotate-key"), { status: 0 }, "this asks every member");
        copyKeys("n3");
        t.match(await on("copy", "kvcli", "get a"), { status: 0 });
        t.match(await on("n3", "kvadm", "member remove n3"), { status: 2, stderr: /on another member/ });
        t.match(await on("n1", "kvadm", "member remove n3"), { status: 0 });
        await until(
          "the removed keys are refused",
          async () => (await on("copy", "kvcli", "get a")).status === 5,
        );
      } finally {
        await cluster.down();
      }
    });
  },
);
