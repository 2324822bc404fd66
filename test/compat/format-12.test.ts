import { execFileSync } from "node:child_process";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { openClient } from "../../src/client/open.ts";
import { formatEndpoint } from "../../src/core/base/text/endpoint-text.ts";
import { startDaemon } from "../../src/tools/dev/programs.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { runAt } from "../framework/processes/run-at.ts";

/**
 * The directories of three members as the first release left them: n3 was killed before the last write. Their addresses
 * stand in them, on a loopback address that nothing else uses.
 */
const ARCHIVE = "test/compat/format-12.tar.gz";
const LONG_TIMEOUT = { timeoutMs: 60_000 };
const addressOf = (index: number) => ({ host: `127.12.0.${index}`, port: 7412 });

t.test(
  "a cluster of the first release keeps its data, takes its third member back, and can be sharded",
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
        const { record } = await client.get(key, LONG_TIMEOUT);
        return record && new TextDecoder().decode(record.value);
      };
      try {
        start(1);
        start(3);
        t.same(
          [await read("colour"), await read("gone"), await read("visits"), await read("late")],
          ["blue", undefined, "42", "only two have it"],
        );
        t.match(await client.put("colour", "red", LONG_TIMEOUT), { revision: 8 });
        start(2);
        const { revision } = await client.put("colour", "grey", LONG_TIMEOUT);
        const own = await openClient({ endpoints: [addressOf(2)] });
        const { record } = await own.get("colour", LONG_TIMEOUT);
        own.close();
        t.match(record, { modRevision: revision, version: 4 });
        t.match(await client.status(addressOf(2), LONG_TIMEOUT), { alarms: [], keys: 3 });
        const cluster = { endpoints: () => [formatEndpoint(addressOf(1))] };
        const kvadm = (line: string) => runAt(cluster, KVADM, line.split(" "));
        t.match(await kvadm("shard create vis --groups 2"), { status: 0 });
        t.match(await kvadm("check"), { status: 0, stdout: /^[12] +n2 .* 1 +equal$/m });
        t.equal(await read("visits"), "42");
        const { revision: raised } = await client.put("visits", "43", LONG_TIMEOUT);
        const arrived = await client.get("visits", { revision: raised - 1, ...LONG_TIMEOUT });
        t.equal(new TextDecoder().decode(arrived.record?.value), "42", "a moved key's record is not lost");
        t.match(await kvadm("shard merge vis"), { status: 0 });
        t.match(await kvadm("check"), { status: 0, stdout: /^n2 .* 3 +equal$/m });
        t.equal(await read("visits"), "43");
      } finally {
        client.close();
        for (const pid of pids) process.kill(pid, "SIGKILL");
      }
    });
  },
);
