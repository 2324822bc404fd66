import type { Client } from "../../../client/client.ts";
import { NEVER_MS, OBSTACLE_MS } from "../../../core/kv/watched-backups.ts";
import { backupAges } from "../../monitor/backup-findings.ts";
import { answeredOf } from "../../monitor/findings.ts";
import { NODE_TIMEOUT_MS, pollMembers } from "../../monitor/poll.ts";

/** Reports a remote to the cluster, which monitors it like any other backup. */
export class RemoteReport {
  readonly #client: Client;
  readonly #name: string;
  /** What the cluster knows. Undefined until it is seen to monitor the remote. */
  #reportedMs: number | undefined;

  constructor(client: Client, name: string) {
    this.#client = client;
    this.#name = name;
  }

  /**
   * Without a time, it only starts the monitoring, so that a remote that never works is noticed too. Never rejects: the
   * next call makes up for a failure.
   */
  async send(untilMs: number | undefined, signal: AbortSignal): Promise<void> {
    await Promise.allSettled([this.#send(untilMs, signal)]);
  }

  async #send(untilMs: number | undefined, signal: AbortSignal): Promise<void> {
    if (this.#reportedMs === undefined) {
      const answered = answeredOf(await pollMembers(this.#client, NODE_TIMEOUT_MS));
      if (answered.length === 0) return;
      this.#reportedMs = backupAges(answered).find(({ name }) => name === this.#name)?.untilMs;
    }
    // A job that tries to upload no longer refuses to.
    const knownMs = this.#reportedMs === OBSTACLE_MS.unencrypted ? undefined : this.#reportedMs;
    const reachedMs = untilMs ?? knownMs ?? NEVER_MS;
    if (reachedMs === this.#reportedMs) return;
    await this.#client.operator.noteBackup(new Date(reachedMs), { signal }, this.#name);
    this.#reportedMs = reachedMs;
  }
}
