import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import {
  CannotRunError,
  type Faults,
  FLAG,
  runCheck,
  TEXTS,
  UsageError,
} from "../../framework/long-check.ts";
import { baseOf, demandMachines, onSite, packagesOf } from "../../framework/machines/on-site.ts";
import { NAMES } from "../../framework/machines/site.ts";
import { isInstalled, startChild } from "../../framework/processes/processes.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { drill, WORKSTATION } from "./drill.ts";
import { SERVER_HOST, startMinio, startOpenSsh } from "./servers.ts";

const USAGE = `npm run check -- disaster [--remote s3|sftp]... [--rclone debian|FILE]... [--package DEB]... [--stay]

As root: sets up three encrypted nodes and their off-site backup on Debian 12, with the commands of
the manual. It then destroys the nodes and the workstation, restores from the remote and the
decryption key, writes more, and does both again. All combinations run side by side.

--remote   s3 needs MinIO's minio and mc, and sftp needs OpenSSH's sshd. The default is both.
--rclone   Debian's rclone, which is the default, or a statically linked one.
--package  installs these packages instead of building them.
--stay     keeps the machines running until Ctrl-C.`;

const SYSTEM = "bookworm-rclone";
const SERVERS = new Map([
  ["s3", { start: startMinio, programs: ["minio", "mc"] }],
  ["sftp", { start: startOpenSsh, programs: ["sshd"] }],
]);

function serverOf(remote: string) {
  const server = SERVERS.get(remote);
  if (server === undefined) throw new UsageError("--remote must be s3 or sftp");
  if (!server.programs.every(isInstalled))
    throw new CannotRunError(`${remote} needs ${server.programs.join(" and ")} in PATH`);
  return { ...server, remote };
}

/** A process can have only one site, because control groups are named after it. */
async function inChild(label: string, flags: readonly string[]): Promise<Faults> {
  const child = startChild([process.execPath, fileURLToPath(import.meta.url), ...flags], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  process.on("SIGTERM", () => child.kill());
  if (child.stdout) createInterface(child.stdout).on("line", (line) => console.log(`[${label}] ${line}`));
  const [code] = await once(child, "close");
  console.log(`== ${label}: exit code ${code}`);
  return code === 0 ? [] : [`the drill failed with ${label}`];
}

await runCheck(
  { usage: USAGE, options: { remote: TEXTS, rclone: TEXTS, package: TEXTS, stay: FLAG } },
  async (options) => {
    demandMachines();
    const servers = (options.remote.length > 0 ? options.remote : [...SERVERS.keys()]).map(serverOf);
    const rclones = options.rclone.length > 0 ? options.rclone : ["debian"];
    const packages = options.package.length > 0 ? options.package : packagesOf(REPOSITORY);
    const runs = servers.flatMap((server) => rclones.map((rclone) => ({ ...server, rclone })));
    const [only] = runs;
    if (only !== undefined && runs.length === 1)
      return onSite(
        { system: SYSTEM, names: [...NAMES, WORKSTATION], packages, stays: options.stay },
        async (site) => {
          site.network.addressBridge(SERVER_HOST);
          await drill(site, await only.start(site), only.rclone === "debian" ? undefined : only.rclone);
        },
      );
    // The children must not race to build it.
    baseOf(SYSTEM);
    const shared = [...packages.map((path) => `--package=${path}`), ...(options.stay ? ["--stay"] : [])];
    const faults = runs.map(({ remote, rclone }) =>
      inChild(`${remote}, ${rclone}`, [`--remote=${remote}`, `--rclone=${rclone}`, ...shared]),
    );
    return (await Promise.all(faults)).flat();
  },
);
// After an interruption the drill is still waiting for its machines.
process.exit();
