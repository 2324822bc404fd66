import { spawnSync } from "node:child_process";
import t from "tap";
import { KVCLI } from "../../src/cli/kvcli.ts";
import { formatEndpoint } from "../../src/core/base/text/endpoint-text.ts";
import { runToEnd } from "../../src/tools/dev/programs.ts";
import { addressOf, withReleasedFiles } from "./released-files.ts";

const skip = spawnSync("rclone", ["version"]).status !== 0 && "rclone is needed (Debian: rclone)";

// The copy has two histories: a lost cluster, and its restored successor.
t.test("the newest history of an off-site copy by 0.10.0 is restored", { skip, timeout: 300_000 }, (t) =>
  withReleasedFiles("test/compat/remote-0.10.0.tar.gz", async (files) => {
    const source = [`:local:${files.path("remote")}`, "--identity", files.path("backup.identity")];
    await runToEnd("kvadm", ["backup", "verify", ...source]);
    await runToEnd("kvadm", ["backup", "restore", ...source, "--out", files.path("kvd.snap")]);
    const run = await files.restore("kvd.snap", formatEndpoint(addressOf(110, 1)));
    t.equal((await run(KVCLI, "ls")).stdout, "cluster\nfirst\nsecond\nthird\n");
    t.match(await run(KVCLI, "get cluster"), { stdout: /^restored\n?$/ });
  }),
);
