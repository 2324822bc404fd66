import { execFileSync } from "node:child_process";
import t from "tap";
import { canMount, PRIVATE_MOUNTS } from "../../../framework/processes/private-mounts.ts";

const MACHINE = new URL("../../../../src/tools/migration/move/machine.js", import.meta.url);
const skip = !canMount && "needs mount namespaces";

t.test("the files of a mount point are set aside within it", { skip }, async (t) => {
  const program = `import("${MACHINE}").then(({ setAside }) => setAside("disk", "disk.old")).then(console.log)`;
  const script = 'mount -t tmpfs tmpfs disk && touch disk/keys && "$0" -e "$1" && find disk -type f';
  const words = [...PRIVATE_MOUNTS, "sh", "-c", script, process.execPath, program];
  const printed = execFileSync("unshare", words, { cwd: t.testdir({ disk: {} }), encoding: "utf8" });
  t.match(printed, /^(disk\/before-\w+)\n\1\/keys\n$/);
});
