import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { runCheck } from "../../framework/long-check.ts";
import { demandMachines, onSite } from "../../framework/machines/on-site.ts";
import { REPOSITORY } from "../../framework/repository.ts";

const USAGE = `npm run check -- systemd

As root: boots Debian, installs the package there and does what an operator does: start, restart, kill,
upgrade, remove, purge, move from etcd. It takes about five minutes, and prints its results at the end.

  KVD_SYSTEMD_ROOTS  where the Debian roots are kept between runs; by default ~/.cache/kvd-systemd
  KVD_SYSTEMD_SUITE  trixie (the default) or bookworm (systemd 252)`;

const INSIDE = "systemd-run --quiet --wait --pipe --property RuntimeMaxSec=20min bash /kvd-test/inside.sh";

await runCheck({ usage: USAGE, options: {} }, () => {
  demandMachines();
  const system = process.env["KVD_SYSTEMD_SUITE"] ?? "trixie";
  return onSite({ system, names: ["n1"], packages: [], stays: false }, async (site) => {
    execFileSync("sh", [join(REPOSITORY, "test/checks/systemd/prepare.sh"), site.rootOf("n1")]);
    console.log(await site.run("n1", INSIDE));
  });
});
// After an interruption the story is still waiting for its machine.
process.exit();
