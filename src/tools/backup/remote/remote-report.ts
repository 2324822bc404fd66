import type { Client } from "../../../client/client.ts";
import {
  CLUSTER_FLOOR,
  type ClusterVersion,
  hasRule,
  laterVersion,
} from "../../../core/base/cluster-version.ts";
import { type BackupReach, NEVER_UPLOADED, releasedTimeOf } from "../../../core/kv/watched-backups.ts";
import { backupAges } from "../../monitor/backup-findings.ts";
import { answeredOf } from "../../monitor/findings.ts";
import { NODE_TIMEOUT_MS, pollMembers } from "../../monitor/poll.ts";

/** Reports a remote to the cluster, which monitors it like any other backup. */
export class RemoteReport {
  readonly #client: Client;
  readonly #name: string;
  /** What the cluster knows. Undefined until it is seen to monitor the remote. */
  #reported: BackupReach | undefined;
  /** As of that time. It can only have risen since. */
  #version: ClusterVersion = CLUSTER_FLOOR;

  constructor(client: Client, name: string) {
    this.#client = client;
    this.#name = name;
  }

  /**
   * Without `reach`, it only starts the monitoring, so that a remote that never works is noticed too. Never rejects: the
   * next call makes up for a failure.
   */
  async send(reach: BackupReach | undefined, signal: AbortSignal): Promise<void> {
    await Promise.allSettled([this.#send(reach, signal)]);
  }

  async #send(reach: BackupReach | undefined, signal: AbortSignal): Promise<void> {
    if (this.#reported === undefined) {
      const answered = answeredOf(await pollMembers(this.#client, NODE_TIMEOUT_MS));
      if (answered.length === 0) return;
      this.#reported = backupAges(answered).find(({ name }) => name === this.#name);
      for (const { status } of answered) this.#version = laterVersion(this.#version, status.clusterVersion);
    }
    // A job that tries to upload no longer refuses to.
    const known = this.#reported?.problem === "unencrypted" ? undefined : this.#reported;
    const { untilMs, problem } = reach ?? known ?? NEVER_UPLOADED;
    if (untilMs === this.#reported?.untilMs && problem === this.#reported.problem) return;
    const { operator } = this.#client;
    if (problem !== undefined && hasRule(this.#version, "backup-problems"))
      await operator.noteBackupProblem(this.#name, problem, { signal });
    else await operator.noteBackup(new Date(releasedTimeOf({ untilMs, problem })), { signal }, this.#name);
    this.#reported = { untilMs, problem };
  }
}
