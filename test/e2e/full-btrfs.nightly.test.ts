import { spawnSync } from "node:child_process";
import { join } from "node:path";
import t from "tap";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { isInstalled } from "../framework/processes/processes.ts";
import { REPOSITORY } from "../framework/repository.ts";

/** Prints the outcome of a start on a full disk, first with the ballast and then without it. */
const SCRIPT = `
ip link set lo up && mkdir m && truncate -s 600M image && mkfs.btrfs -q image >/dev/null &&
  mount -o loop image m || exit 1
start() { kvd start --data-dir m/d --security plain --http-listen off 2>log & }
fill() { for _ in 1 2; do dd if=/dev/zero bs=$1 >>m/fill; sync -f m; set -- 4k; done 2>/dev/null; }
serves() { start; kvcli --timeout 60s "$@"; until [ -e m/d/ballast ]; do sleep 0.1; done; kill $!; wait; }
kvd init --single --data-dir m/d >/dev/null
serves set a kept -q
fill 1M; serves get a
rm m/d/ballast; sync -f m; fill 1M
timeout 60 kvd start --data-dir m/d --security plain --http-listen off 2>&1; echo "exit code $?"`;

t.test(
  "on a full btrfs, a node starts with its ballast, and otherwise exits with code 9",
  {
    timeout: 300_000,
    skip: (process.getuid?.() !== 0 || !isInstalled("mkfs.btrfs")) && "needs root and mkfs.btrfs",
  },
  (t) =>
    withDirectory(async (cwd) => {
      const env = { HOME: cwd, PATH: `${join(REPOSITORY, "bin")}:${process.env["PATH"]}` };
      const unshare = ["--mount", "--net", "--pid", "--kill-child", "--mount-proc", "sh", "-c", SCRIPT];
      const { stdout, stderr } = spawnSync("unshare", unshare, {
        cwd,
        env,
        encoding: "utf8",
        timeout: 240_000,
        killSignal: "SIGKILL",
      });
      t.match(stdout, /^kept.*its disk is full.*\nexit code 9\n$/s, stderr);
    }),
);
