import { execFileSync } from "node:child_process";
import { join } from "node:path";
import t from "tap";
import { Machine } from "../../../../src/tools/migration/deployment/machine.ts";
import { directoryServices } from "../../../../src/tools/migration/deployment/services.ts";
import { tlsSetupOf } from "../../../../src/tools/migration/deployment/tls-setup.ts";
import { canMount, PRIVATE_MOUNTS } from "../../../framework/processes/private-mounts.ts";
import { moduleAt } from "../../../framework/repository.ts";

const MACHINE = moduleAt(import.meta, "../../../../src/tools/migration/deployment/machine.ts");
const SERVICES = moduleAt(import.meta, "../../../../src/tools/migration/deployment/services.ts");
const skip = !canMount && "needs mount namespaces";

t.test("the files of a mount point are set aside within it", { skip }, async (t) => {
  const program = `import("${MACHINE}").then(({ setAside }) => setAside("disk", "disk.old")).then(console.log)`;
  const script = 'mount -t tmpfs tmpfs disk && touch disk/keys && "$0" -e "$1" && find disk -type f';
  const words = [...PRIVATE_MOUNTS, "sh", "-c", script, process.execPath, program];
  const printed = execFileSync("unshare", words, { cwd: t.testdir({ disk: {} }), encoding: "utf8" });
  t.match(printed, /^(disk\/before-\w+)\n\1\/keys\n$/);
});

t.test(
  "a packaged node that is stopped and started again still follows etcd's certificates",
  { skip },
  async (t) => {
    const cwd = t.testdir({ systemctl: '#!/bin/sh\necho "$*" >>calls\n' });
    const program = `
    const services = (await import("${SERVICES}")).packagedServices();
    services.follow(new Map([["copy", "original"]]));
    await services.stopNode();
    await services.startNode();
    await services.stopNode();
    services.unfollow();`;
    const script = `mount -t tmpfs tmpfs /etc && mkdir /etc/kvd && chmod +x systemctl &&
    PATH=$PWD "$0" --input-type=module -e "$1" && sed -n 2p calls && find /etc -type f`;
    const words = [...PRIVATE_MOUNTS, "sh", "-c", script, process.execPath, program];
    t.equal(
      execFileSync("unshare", words, { cwd, encoding: "utf8", stdio: "pipe" }),
      "enable --now kvd.service kvd-follow.service\n",
    );
  },
);

t.test("a journal that cannot be read does not pass for a migration that has not begun", async (t) => {
  const machine = new Machine(directoryServices(t.testdir({ "move.json": '{"stage":"later"}' })));
  t.throws(() => machine.journal(), {
    reason: "local",
    message: /move\.json'.* the kvadm that began the migration/,
  });
});

t.test("a machine takes no files for its etcd listener that are not a certificate and its key", async (t) => {
  const directory = t.testdir({ cert: "text", key: "text" });
  const pair = { "tls.cert": join(directory, "cert"), "tls.key": join(directory, "key") };
  await t.rejects(tlsSetupOf(pair, directoryServices(directory)), {
    reason: "local",
    message: /are not a certificate and its key/,
  });
});
