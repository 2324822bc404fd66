import { CannotRunError, FLAG, runCheck, TEXT } from "../../framework/long-check.ts";
import { demandMachines, onSite, packagesOf } from "../../framework/machines/on-site.ts";
import { NAMES } from "../../framework/machines/site.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { noS3ServerReason } from "../../framework/storage/s3-server.ts";
import { drill, WORKSTATION } from "./drill.ts";

const USAGE = `npm run check -- disaster [--server RCLONE] [--stay]

As root: sets up three encrypted nodes and their off-site backup on Debian 12, with the commands of
the manual. It then destroys the nodes and the workstation, restores from the bucket and the
decryption key, writes more, and does both again. This takes five to ten minutes.

The machines use Debian's rclone. The bucket is served by --server, which must be rclone 1.65 or later.
--stay keeps the machines running until Ctrl-C.`;

await runCheck(
  { usage: USAGE, options: { server: TEXT, stay: FLAG } },
  async ({ server = "rclone", stay }) => {
    demandMachines();
    const reason = noS3ServerReason(server);
    if (reason !== false) throw new CannotRunError(reason);
    const machines = { system: "bookworm-rclone", names: [...NAMES, WORKSTATION] };
    return onSite({ ...machines, packages: packagesOf(REPOSITORY), stays: stay }, (site) =>
      drill(site, server),
    );
  },
);
// After an interruption the drill is still waiting for its machines.
process.exit();
