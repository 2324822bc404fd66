import { spawnSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { DevCluster } from "../../src/dev/cluster.ts";
import { withDirectory } from "./with-cluster.ts";

const KVD = join(import.meta.dirname, "../../../bin/kvd");
const PRIVATE = ["--map-root-user", "--mount"];
const canMount = spawnSync("unshare", [...PRIVATE, "mount", "-t", "tmpfs", "tmpfs", "/mnt"]).status === 0;

/** Copies the directory to a small disk, and starts it with each of these numbers of bytes left. */
const SCRIPT = `
  mount -t tmpfs -o size=8m tmpfs "$2" && cp -a "$1" "$2/data" || exit
  for left in 0 8192; do
    cat /dev/zero >> "$2/ballast" 2> /dev/null
    truncate -s -$left "$2/ballast"
    "$3" "$4" start --data-dir "$2/data" --security plain
    echo $?
  done`;

t.test("a start on a full disk says so", { skip: !canMount && "needs the right to mount" }, (t) =>
  withDirectory(async (directory) => {
    const cluster = await DevCluster.create({ dir: join(directory, "nodes"), names: ["n1"] });
    const disk = join(directory, "disk");
    mkdirSync(disk);
    const args = [cluster.list()[0]?.dir ?? "", disk, process.execPath, KVD];
    const { stdout, stderr } = spawnSync("unshare", [...PRIVATE, "sh", "-c", SCRIPT, "sh", ...args], {
      encoding: "utf8",
      timeout: 120_000,
    });
    t.equal(stdout, "9\n9\n");
    t.equal(stderr.match(/cannot be written, because its disk is full: free some space/g)?.length, 2, stderr);
  }),
);
