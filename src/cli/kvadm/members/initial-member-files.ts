import { appendFileSync, closeSync, constants, fsyncSync, openSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { Client } from "../../../client/client.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import { shareLineage } from "../../../core/base/lineage.ts";
import { hasMetric } from "../../../core/base/metrics.ts";
import { memberOf } from "../../../core/paxos/membership/membership-step.ts";
import type { MembersView } from "../../../core/wire/member-messages.ts";
import { encodeMembership } from "../../../core/wire/members/membership-codec.ts";
import { parseClusterFile } from "../../../node/settings/cluster-file.ts";
import { nodeFileName } from "../../../node/settings/cluster-secrets.ts";
import { type NodePlan, parseNodeFile } from "../../../node/settings/node-file.ts";
import { isRetired, RETIRED_LINE, RETIRED_MARK } from "../../../node/settings/retired-file.ts";
import { isRegularFile, readSavedText } from "../../../system/io/private-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import type { Run } from "../../shared/program/command.ts";
import { print, warn } from "../../shared/program/output.ts";
import { accessOf } from "../../shared/session/cluster-access.ts";

const CLUSTER_FILE = "cluster.yaml";
/** An initial member that is down must not delay its replacement. `kvadm doctor` checks it later. */
const STATUS_MS = 1_000;

/**
 * Retires the files that bootstrapped the cluster, if they are on this machine. For an initial member that still starts from
 * another copy, it writes a replacement into `out`.
 */
export async function retireInitialMemberFiles(
  run: Run,
  client: Client,
  view: MembersView,
  out: string,
): Promise<void> {
  const { keyFile } = await accessOf(run);
  const directories = [out, ".", run.args.optionalPath("ca") ?? ".", dirname(keyFile?.[1] ?? ".")];
  const names = [CLUSTER_FILE, ...view.genesis.members.map(nodeFileName)];
  for (const path of new Set(
    directories.flatMap((directory) => names.map((name) => resolve(directory, name))),
  ))
    if (bootstraps(path, view)) retire(run, path);
  // Only encrypted clusters are bootstrapped from node files.
  const initialMembers = view.membership.members.filter(
    ({ id }) => memberOf(view.genesis, id)?.key !== undefined,
  );
  const statuses = await Promise.all(
    initialMembers.map(({ address }) => client.status(address, { timeoutMs: STATUS_MS }).catch(() => [])),
  );
  for (const { name, measures } of statuses.flat())
    if (hasMetric(measures, "init_file_founders"))
      warn(
        run,
        `${name} starts with --init from a file that can bootstrap a second cluster if its volume is lost: ${replacementFor(name, out)}`,
      );
}

/** Whether the file bootstrapped this cluster, and is not retired yet. */
function bootstraps(path: string, { genesis, clusterId }: MembersView): boolean {
  try {
    if (!isRegularFile(path)) return false;
    const { text } = readSavedText(path);
    const parse = path.endsWith(CLUSTER_FILE) ? parseClusterFile : parseNodeFile;
    const plan: Omit<NodePlan, "node"> = parse(text, new SystemCrypto());
    if (isRetired(text) || plan.joined !== undefined) return false;
    // A restored cluster's id differs from the one in its files, but the public keys in its genesis also identify it.
    const isRelated = plan.keys !== undefined || shareLineage(plan.clusterId, clusterId);
    return isRelated && equalBytes(encodeMembership(plan.genesis), encodeMembership(genesis));
  } catch {
    return false;
  }
}

/** Appending preserves the file's owner, and is visible in a container that bind-mounts the file. */
function retire(run: Run, path: string): void {
  let file: number | undefined;
  try {
    file = openSync(
      path,
      constants.O_WRONLY | constants.O_APPEND | constants.O_NOFOLLOW | constants.O_NONBLOCK,
    );
    appendFileSync(file, `\n${RETIRED_LINE}`);
    fsyncSync(file);
    print(run, {
      note: `kvadm: retired ${path}, so that it cannot bootstrap a second cluster; replace or delete any copies\n`,
    });
  } catch (error) {
    warn(
      run,
      `${path} can bootstrap a second cluster, and is not writable (${(error as NodeJS.ErrnoException).code}): add the line '${RETIRED_MARK}' to it`,
    );
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** An initialized node does not need the file's contents, so the replacement contains no secrets. */
function replacementFor(name: string, directory: string): string {
  const path = join(directory, `${nodeFileName({ name })}.retired`);
  try {
    if (!isRegularFile(path) || !isRetired(readSavedText(path).text))
      writeFileSync(path, RETIRED_LINE, { flag: "wx" });
    return `replace that file with ${path}`;
  } catch {
    return `add the line '${RETIRED_MARK}' to that file`;
  }
}
