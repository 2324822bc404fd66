import { mkdtempSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { CannotRunError, type Faults, runCheck, TEXT } from "../../framework/long-check.ts";
import { HostNetwork, IS_ROOT, noHostNetworkReason } from "../../framework/machines/host-network.ts";
import { noBootReason, removeControlGroups } from "../../framework/machines/machine.ts";
import { baseOf, oldPackageOf, packagesOf } from "../../framework/machines/on-site.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { NO_CAPTURE } from "./capture.ts";
import { Story } from "./story.ts";

const USAGE = `npm run check -- hosts [--from RELEASE]

As root: boots Debian systems with a systemd each, on a bridge of their own, installs the package there
and does what operators of three machines do. What crosses the bridge is captured, and must hold no key,
value or secret. Ten minutes on two busy cores.

With --from, the machines begin with the package of the last release, a commit or a built checkout. They
follow the manual's steps to this package, back, and up again.`;

async function main({ from }: { readonly from: string | undefined }): Promise<Faults> {
  const reason = IS_ROOT ? noHostNetworkReason() || NO_CAPTURE || noBootReason() : "this check needs root";
  if (reason !== false) throw new CannotRunError(reason);
  const startedMs = performance.now();
  const base = baseOf("trixie");
  const deb = packagesOf(REPOSITORY).join("");
  const oldDeb = from === undefined ? undefined : (await oldPackageOf(from)).deb;
  const directory = mkdtempSync(join(dirname(base), "hosts."));
  const network = await HostNetwork.open();
  const interrupted = new Promise<Faults>((resolve) => {
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
      process.on(signal, () => resolve([`interrupted by ${signal}`]));
  });
  try {
    return await Promise.race([
      new Story(network, { directory, base, deb, oldDeb }).tell().then(() => []),
      interrupted,
    ]);
  } catch (error) {
    return [error instanceof Error ? error.message : String(error)];
  } finally {
    await network.close();
    removeControlGroups();
    rmSync(directory, { recursive: true, force: true });
    console.log(`over after ${Math.round((performance.now() - startedMs) / 1000)} s`);
  }
}

await runCheck({ usage: USAGE, options: { from: TEXT } }, main);
// After an interruption the story is still waiting for its machines.
process.exit();
