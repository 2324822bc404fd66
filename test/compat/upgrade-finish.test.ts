import { readFileSync } from "node:fs";
import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { KVCLI } from "../../src/cli/kvcli.ts";
import { openClient } from "../../src/client/open.ts";
import { VERSION } from "../../src/core/base/version.ts";
import { until } from "../framework/until.ts";
import { addressOf, at, withReleasedFiles } from "./released-files.ts";

/** The tests of the formats use their numbers as networks. */
const NETWORK = 40;
const NAMES = ["n1", "n2", "n3"];

t.test(
  "a cluster of 0.5.0 rises to the format of 0.13.0, and further only on request",
  { timeout: 300_000 },
  (t) =>
    withReleasedFiles("test/compat/format-21.tar.gz", async (files) => {
      const endpoints = await files.startMembers(NETWORK);
      const keyFile = files.path("secrets/admin.key");
      const admin = at(endpoints, "--key-file", keyFile);
      const json = async (line: string) => JSON.parse((await admin(KVADM, `${line} -o json`)).stdout);
      const client = await openClient({
        endpoints: [1, 2].map((index) => addressOf(NETWORK, index)),
        keyFile,
        timeoutMs: 60_000,
      });
      t.teardown(() => client.close());
      const formats = async (): Promise<number[]> =>
        (await json("status")).nodes.map(
          (node: { figures?: { data_format: number } }) => node.figures?.data_format,
        );
      const savedFormat = async (file: string) => {
        await admin(KVADM, `snapshot save ${files.path(file)}`);
        const { format, oldest_release } = await json(`snapshot inspect ${files.path(file)}`);
        return [format, oldest_release];
      };
      const canFinish = () =>
        until("every member answers", async () => (await json("upgrade status")).can_finish);

      await t.test("all members run this release, and can be downgraded", async (t) => {
        t.match(await admin(KVCLI, "put users/1/new value"), { status: 0 });
        await canFinish();
        const upgrade = {
          releases: { [VERSION]: NAMES },
          silent: [],
          cluster_version: "0.13.0",
          can_go_back_to: "0.13.0",
        };
        t.strictSame((await json("status")).upgrade, upgrade);
        for (const verb of ["status", "doctor", "upgrade status"])
          t.match((await admin(KVADM, verb)).stdout, /any node can be downgraded to 0\.13\.0 until/, verb);
        t.strictSame(await savedFormat("before.kvd"), [26, "0.13.0"]);
        t.match(await admin(KVADM, "upgrade finish"), {
          status: 2,
          stderr: /cannot be undone.*needs --yes/s,
        });
        t.match(await admin(KVADM, "upgrade finish --dry-run"), { status: 0, stdout: /enables:/ });
        t.strictSame(await formats(), [26, 26, 26]);
      });

      await t.test("a cluster restored from its snapshot is new, and starts fully upgraded", async (t) => {
        const restored = await files.restore("before.kvd", "127.40.0.4:7440");
        t.match(await restored(KVCLI, "put a b"), { status: 0 });
        t.equal((await restored(KVADM, "upgrade status -o value")).stdout, "0.14.0\n");
      });

      await t.test(
        "a member that is down blocks the finish, since it may have been downgraded",
        async (t) => {
          files.stop(["n3"]);
          t.match(await json(`inspect ${files.path("n3")}`), { format: 26, oldest_release: "0.13.0" });
          t.match(await admin(KVADM, "upgrade finish --yes"), { status: 8, stderr: /start or remove n3/ });
          await until("no member has a link to n3", async () => {
            await client.put("probe", "");
            const statuses = await Promise.all(
              [1, 2].map((index) => client.status(addressOf(NETWORK, index))),
            );
            return statuses.every(({ peers }) => peers.some(({ name, up }) => name === "n3" && !up));
          });
          await t.rejects(client.operator.finishUpgrade(), { message: /cannot reach n3/ });
          files.start("n3", endpoints[2] as string);
          await canFinish();
          t.match(await admin(KVADM, "check"), { status: 0 });
        },
      );

      await t.test("finishing upgrades every directory and later snapshots, and is audited", async (t) => {
        t.match(await json("upgrade finish --yes"), { changed: true });
        t.strictSame(await formats(), [27, 27, 27]);
        t.match(readFileSync(files.path("n2.log"), "utf8"), /format_raised from=26 to=27/);
        t.match((await admin(KVADM, "audit")).stdout, /admin .* finished the upgrade to 0\.14\.0/);
        t.match(await json("upgrade status"), {
          cluster_version: "0.14.0",
          can_go_back_to: null,
          can_finish: false,
        });
        t.notMatch((await admin(KVADM, "doctor")).stdout, /upgrade/);
        t.match(await json("upgrade finish"), { changed: false });
        t.strictSame(await savedFormat("after.kvd"), [27, "0.14.0"]);
        t.match(await admin(KVCLI, "put users/1/newer value"), { status: 0 });
        t.match(await admin(KVADM, "check"), { status: 0 });
      });
    }),
);

t.test("after an attempt to finish without a quorum, no downgrade is promised", { timeout: 300_000 }, (t) =>
  withReleasedFiles("test/compat/format-21.tar.gz", async (files) => {
    const endpoints = await files.startMembers(NETWORK + 1);
    const keyFile = files.path("secrets/admin.key");
    const admin = at(endpoints, "--key-file", keyFile);
    const status = async () => JSON.parse((await admin(KVADM, "upgrade status -o json")).stdout);
    const leader = addressOf(NETWORK + 1, 1);
    const client = await openClient({ endpoints: [leader], keyFile, timeoutMs: 60_000 });
    t.teardown(() => client.close());
    await until("n1 has accepted a finish, and nobody else", async () => {
      await until("every member answers", async () => (await status()).can_finish);
      await admin(KVADM, "failover --to n1");
      await client.put("linked", "");
      files.signal(["n2", "n3"], "SIGSTOP");
      await client.operator.finishUpgrade({ timeoutMs: 2000 }).catch(() => undefined);
      if ((await client.status(leader)).measures?.figures.has("finish_pending")) return true;
      // On a busy machine, n1 may have stepped down before the request came.
      files.signal(["n2", "n3"], "SIGCONT");
      return false;
    });
    files.stop(["n2", "n3"]);
    t.match(await status(), { cluster_version: "0.13.0", can_go_back_to: null });
    t.match((await admin(KVADM, "upgrade status")).stdout, /do not downgrade any node/);
  }),
);
