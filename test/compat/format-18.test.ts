import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { KVCLI } from "../../src/cli/kvcli.ts";
import { KVLAB } from "../../src/cli/kvlab.ts";
import type { Program } from "../../src/cli/shared/program/program.ts";
import { startDaemon } from "../../src/dev/programs.ts";
import { runAt } from "../cli/run-at.ts";
import { withDirectory } from "../e2e/with-cluster.ts";

/**
 * What 0.2.0 left of an encrypted cluster with a sharded prefix: the directories of three members that were killed, and
 * the keys of the admin and of `web`, which may read `app/`. The snapshot, the export and the capture lack the last two
 * writes. The secrets protect nothing, and the addresses are on a loopback address that nothing else uses.
 */
const ARCHIVE = "test/compat/format-18.tar.gz";
const NODES = [1, 2, 3];

const withoutTtl = (lines: string) => lines.replaceAll(/"ttl_ms":\d+/g, '"ttl_ms":1');

t.test("all that 0.2.0 stored opens whole", { timeout: 300_000 }, async (t) => {
  await withDirectory(async (directory) => {
    execFileSync("tar", ["xzf", ARCHIVE, "-C", directory]);
    const path = (name: string) => join(directory, name);
    const pids: number[] = [];
    const start = (name: string, endpoint: string): void => {
      const flags = [
        "--data-dir",
        path(name),
        "--listen",
        endpoint,
        "--security",
        "auto",
        "--http-listen",
        "off",
      ];
      pids.push(startDaemon(["start", ...flags], path(`${name}.log`)).pid);
    };
    const at =
      (endpoints: string[], ...flags: string[]) =>
      (program: Program, line: string) =>
        runAt({ endpoints: () => endpoints }, program, [...line.split(" "), ...flags], "60s");
    const endpoints = NODES.map((index) => `127.18.0.${index}:7418`);
    const admin = at(endpoints, "--key-file", path("admin.key"));
    const web = at(endpoints, "--key-file", path("web.key"));
    const exported = withoutTtl(readFileSync(path("export.jsonl"), "utf8"));
    try {
      for (const [index, endpoint] of endpoints.entries()) start(`n${index + 1}`, endpoint);
      const last = '{"key":"users/late","value":"2"}\n{"key":"zz/late","value":"1"}\n';
      t.equal(withoutTtl((await admin(KVCLI, "export")).stdout), exported + last);
      t.match((await admin(KVCLI, "history app/colour")).stdout, /green[^$]*blue[^$]*red/);
      t.match(await admin(KVCLI, "lease ls"), { status: 0, stdout: /^1 +3000h/m });
      t.match(await web(KVCLI, "get app/colour"), { status: 0, stdout: "green" });
      t.match(await web(KVCLI, "put app/colour grey"), { status: 5 });
      t.match(await admin(KVCLI, "incr users/7 -o value"), { status: 0, stdout: "8\n" });
      t.match(await admin(KVADM, "check"), { status: 0 });

      const restored = at(["127.18.0.4:7418"]);
      await restored(KVADM, `cluster new n1=127.18.0.4:7418 --file ${path("new.yaml")}`);
      const into = `--cluster ${path("new.yaml")} --node n1 --data-dir ${path("new")}`;
      t.match(await restored(KVADM, `snapshot restore ${path("snapshot.kvd")} ${into}`), { status: 0 });
      start("new", "127.18.0.4:7418");
      t.equal(withoutTtl((await restored(KVCLI, "export")).stdout), exported);
      t.match(await restored(KVLAB, `view ${path("capture")} --html ${path("capture.html")}`), { status: 0 });
    } finally {
      for (const pid of pids) process.kill(pid, "SIGKILL");
    }
  });
});
