import { execFileSync } from "node:child_process";
import { join } from "node:path";
import t from "tap";
import { openClient } from "../../src/client/open.ts";
import { startDaemon } from "../../src/dev/programs.ts";
import { withDirectory } from "../e2e/with-cluster.ts";

/**
 * The directories of three members as the first release left them: n3 was killed before the last write. Their addresses
 * stand in them, on a loopback address that nothing else uses.
 */
const ARCHIVE = "test/compat/format-12.tar.gz";
const PATIENCE = { timeoutMs: 60_000 };
const addressOf = (index: number) => ({ host: `127.12.0.${index}`, port: 7412 });

t.test(
  "a majority of a cluster from the first release keeps all its data, and the third member rejoins",
  async (t) => {
    await withDirectory(async (directory) => {
      execFileSync("tar", ["xzf", ARCHIVE, "-C", directory]);
      const pids: number[] = [];
      const start = (index: number): void => {
        const where = ["--data-dir", join(directory, `n${index}`), "--listen", `127.12.0.${index}:7412`];
        const rest = ["--security", "plain", "--http-listen", "off"];
        pids.push(startDaemon(["start", ...where, ...rest], join(directory, `n${index}.log`)).pid);
      };
      const client = await openClient({ endpoints: [1, 2, 3].map(addressOf) });
      const read = async (key: string) => {
        const { record } = await client.get(key, PATIENCE);
        return record && new TextDecoder().decode(record.value);
      };
      try {
        start(1);
        start(3);
        t.same(
          [await read("colour"), await read("gone"), await read("visits"), await read("late")],
          ["blue", undefined, "42", "only two have it"],
        );
        t.match(await client.put("colour", "red", PATIENCE), { revision: 8 });
        start(2);
        const { revision } = await client.put("colour", "grey", PATIENCE);
        const own = await openClient({ endpoints: [addressOf(2)] });
        const { record } = await own.get("colour", PATIENCE);
        own.close();
        t.match(record, { modRevision: revision, version: 4 });
        t.match(await client.status(addressOf(2), PATIENCE), { alarms: [], keys: 3 });
      } finally {
        client.close();
        for (const pid of pids) process.kill(pid, "SIGKILL");
      }
    });
  },
);
