import { CLUSTER_LATEST } from "../core/base/cluster-version.ts";
import type { Slot } from "../core/base/ids.ts";
import type { LeaderPolicy } from "../core/base/leader-policy.ts";
import type { Address } from "../core/base/seams.ts";
import { pause } from "../core/calls/pause.ts";
import type { AnswerTo, Question } from "../core/calls/question.ts";
import { type PulledSnapshot, pullSnapshot, type SnapshotAge } from "../core/calls/snapshot-pull.ts";
import type { BackupProgress } from "../core/kv/backup-holds.ts";
import type { SidePage } from "../core/kv/side-log.ts";
import { type BackupProblem, problemNumber } from "../core/kv/watched-backups.ts";
import type { BackupUse } from "../core/wire/backup-use.ts";
import { defragmentationOf } from "../core/wire/disk-metrics.ts";
import type { HistoryReport } from "../core/wire/history-report.ts";
import type { MemberStep, MembersView } from "../core/wire/member-messages.ts";
import type { HashAnswer, LogPage } from "../core/wire/reply-messages.ts";
import type { ChangeKeysRequest, KeyChange } from "../core/wire/request-messages.ts";
import type { NodeStatus } from "../core/wire/status-messages.ts";
import { listOf, misuse, type Names, validateOptions, wholeNumber } from "./arguments/misuse.ts";
import { REQUEST_NAMES } from "./arguments/option-names.ts";
import { ownCopy } from "./arguments/own-copy.ts";
import type { Caller } from "./calls/caller.ts";
import { LEADER, nodeAt, type Target } from "./calls/target.ts";
import type { ChangeOptions, CompactOptions, RequestOptions } from "./options.ts";
import { compactHistory } from "./past/compact.ts";
import {
  type AuditOptions,
  type AuditPage,
  auditPage,
  type ClusterLoad,
  clusterLoad,
  type LoadOptions,
  sideLogPage,
} from "./reports.ts";

const ANY_KEY = Uint8Array.of(0);
const LEADER_POLICY_NAMES: Names<LeaderPolicy> = { preferred: true, movesForSpeed: "flag" };
const SNAPSHOT: Names<SnapshotOptions> = { ...REQUEST_NAMES, least: true, maxAgeMs: "wait" };

/** How long the leader may defer a temporarily blocked membership change. */
const CHANGE_WAIT_MS = 3_000;

const DEFRAGMENT_POLL_MS = 100;

export interface SnapshotOptions extends RequestOptions, SnapshotAge {}

export interface ShrinkOptions extends RequestOptions {
  /** The number of chosen slots that the log keeps; 0 by default. */
  readonly keep?: number;
  /** Called with the node's status while the operation runs. */
  readonly onStatus?: (status: NodeStatus) => void;
}

/** Administrative requests: leadership, members, logs, snapshots and keys. */
export class Operator {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /** Transfers leadership to `to`, or to the best candidate if `to` is empty. Returns the new leader's name. */
  async handOver(to: string, options: RequestOptions = {}): Promise<string> {
    return (await this.#ask(LEADER, { kind: "hand-over", to }, options)).to;
  }

  /**
   * Forces a node to campaign when no leader responds. Returns the name of the winner, which may be another node. Times
   * out without a quorum.
   */
  async stand(address: Address, options: RequestOptions = {}): Promise<string> {
    return (await this.#ask(nodeAt(address), { kind: "stand" }, options)).to;
  }

  /** Returns a node's status, with its role, slots and state in this operator's group. */
  async status(address: Address, options: RequestOptions = {}): Promise<NodeStatus> {
    return (await this.#ask(nodeAt(address), { kind: "status" }, options)).status;
  }

  /** Like `status`, but first has all members test their links and report their health. Takes seconds if a link has just failed. */
  async checkHealth(address: Address, options: RequestOptions = { timeoutMs: 5_000 }): Promise<NodeStatus> {
    return (await this.#ask(nodeAt(address), { kind: "status", checksHealth: true }, options)).status;
  }

  /** Returns a slot above every change that the group has acknowledged so far. The node must be a member of it. */
  async watermarkAt(address: Address, options: RequestOptions = {}): Promise<Slot> {
    // Any group can serve this read, regardless of the keys it owns.
    await this.#ask(nodeAt(address), { kind: "principals" }, options);
    return (await this.status(address, options)).applied;
  }

  /** Makes a node probe every member, to refresh the network measurements in its status. */
  async measurePaths(address: Address, options: RequestOptions = {}): Promise<void> {
    await this.#ask(nodeAt(address), { kind: "measure" }, options);
  }

  /** Returns a slot above every change that the root group has acknowledged so far. Requires a quorum. */
  async watermark(options: RequestOptions = {}): Promise<Slot> {
    validateOptions("option", options, REQUEST_NAMES);
    return (await this.#caller.ask(LEADER, { kind: "get", key: ANY_KEY }, options)).applied;
  }

  /**
   * Makes a node truncate its log to the last `keep` chosen slots. Slots below the returned one are dropped
   * once the node's state has them on disk. A member that still needs them gets a snapshot.
   */
  async shortenLog(address: Address, keep: number, options: RequestOptions = {}): Promise<Slot> {
    const question = { kind: "shorten-log", keep } as const;
    return (await this.#caller.ask({ kind: "node", address }, question, options)).body.below;
  }

  /**
   * Like `shortenLog`, but also defragments the node's files. Resolves on completion; the status reports any file
   * that was skipped. The timeout applies to each request.
   */
  async shrink(
    address: Address,
    { keep = 0, onStatus, ...options }: ShrinkOptions = {},
  ): Promise<{ readonly below: Slot; readonly status: NodeStatus }> {
    const ask = async (): Promise<Slot> =>
      (await this.#ask(nodeAt(address), { kind: "shorten-log", keep, shrink: true }, options)).below;
    let { startCount } = await this.status(address, options);
    let below = await ask();
    for (;;) {
      const status = await this.status(address, options);
      // A restart interrupted the operation.
      if (status.startCount !== startCount) [startCount, below] = [status.startCount, await ask()];
      else if (defragmentationOf(status).phase === "idle") return { below, status };
      onStatus?.(status);
      await pause(this.#caller.timers, DEFRAGMENT_POLL_MS);
    }
  }

  /** Like `Client.compact`, for this operator's group. Returns the highest compacted revision. */
  async compact(revision: number, options: CompactOptions = {}): Promise<number> {
    return (await compactHistory(this.#caller, revision, options)).compacted;
  }

  /** Returns the size of the group's history on a node, and why it is retained. */
  async historyReport(address: Address, options: RequestOptions = {}): Promise<HistoryReport | undefined> {
    return (await this.#ask(nodeAt(address), { kind: "age", ageMs: 0 }, options)).history;
  }

  /**
   * Resets the group's change timestamps to its leader's clock, and discards its entire history. Returns the highest
   * discarded revision.
   */
  async resetTime(options: ChangeOptions = {}): Promise<number> {
    return (await this.#caller.change(() => ({ kind: "reset-time" }), options)).revision;
  }

  /**
   * Finalizes the upgrade to this library's release, after which no node can be downgraded. The leader refuses
   * unless every member is connected and runs that release.
   */
  async finishUpgrade(options: ChangeOptions = {}): Promise<void> {
    await this.#caller.change(() => ({ kind: "finish-upgrade", version: CLUSTER_LATEST }), options);
  }

  /** The newest revision that the node knows to be at least `ageMs` old in cluster time, or 0. */
  async revisionOfAge(address: Address, ageMs: number, options: RequestOptions = {}): Promise<number> {
    return (await this.#caller.ask({ kind: "node", address }, { kind: "age", ageMs }, options)).body.last;
  }

  /** Reads up to `limit` slots of a node's log. The page includes the start of the next one. */
  async log(
    address: Address,
    { from, limit }: { readonly from: Slot; readonly limit: number },
    options: RequestOptions = {},
  ): Promise<LogPage> {
    const { kind, ...page } = await this.#ask(nodeAt(address), { kind: "log", from, limit }, options);
    return page;
  }

  /** Tells a node that a backup has all changes up to this time. The node reports it in its metrics. */
  async reportBackup(address: Address, until: Date, options: RequestOptions = {}): Promise<void> {
    await this.#ask(nodeAt(address), { kind: "backup", untilMs: until.getTime() }, options);
  }

  /** Reports a backup's disk usage to a node, for its status and alarms. */
  async reportBackupUse(address: Address, use: BackupUse, options: RequestOptions = {}): Promise<void> {
    await this.#ask(nodeAt(address), { kind: "backup", untilMs: 0, use: ownCopy(use) }, options);
  }

  /** Like `reportBackup`, but the time is replicated. The cluster monitors each `name` separately. */
  async noteBackup(until: Date, options: ChangeOptions = {}, name?: string): Promise<void> {
    await this.#caller.change(
      () => ({ kind: "note-backup", untilMs: until.getTime(), ...(name && { name }) }),
      options,
    );
  }

  /** Internal: reports why an off-site copy cannot be restored. */
  async noteBackupProblem(name: string, problem: BackupProblem, options: ChangeOptions = {}): Promise<void> {
    await this.#caller.change(
      () => ({ kind: "note-backup", untilMs: 0, name, problem: problemNumber(problem) }),
      options,
    );
  }

  /** Stops the warnings about a decommissioned backup. Monitoring resumes if the backup reports again. */
  async retireBackup(name: string, options: ChangeOptions = {}): Promise<void> {
    await this.#caller.change(() => ({ kind: "retire-backup", name }), options);
  }

  /** Appends a side log entry, which enables logging of changes that are invisible to watches. */
  async markSideLog(options: ChangeOptions = {}): Promise<void> {
    await this.#caller.change(() => ({ kind: "note-backup", untilMs: 0 }), options);
  }

  /** Like `markSideLog`, and tells the cluster which history a backup still needs. Returns the group's revision. */
  async holdHistory(progress: BackupProgress, options: ChangeOptions = {}): Promise<number> {
    return (
      await this.#caller.change(() => ({ ...ownCopy(progress), kind: "note-backup", untilMs: 0 }), options)
    ).revision;
  }

  /** Returns the side log entries starting at an ID, or only the newest if `from` is 0. */
  async sideLog(from: number, options: RequestOptions = {}): Promise<SidePage> {
    validateOptions("option", options, REQUEST_NAMES);
    return sideLogPage(this.#caller, wholeNumber(from, "from"), options);
  }

  /** Makes a quarantined node replace its state with another member's. */
  async refetch(address: Address, options: RequestOptions = {}): Promise<void> {
    await this.#ask(nodeAt(address), { kind: "refetch" }, options);
  }

  /** Changes the keys that a node authenticates with. Returns its newest public key. */
  async changeKeys(address: Address, change: KeyChange, options: RequestOptions = {}): Promise<Uint8Array> {
    return (await this.#changeKeys(address, ownCopy(change), options)).publicKey;
  }

  /** Lets a node whose peers have all been replaced accept the peer with this public key. Only that node's root may do so. */
  async trustPeer(address: Address, key: Uint8Array, options: RequestOptions = {}): Promise<void> {
    await this.#changeKeys(address, ownCopy({ kind: "trust-peer", key } as const), options);
  }

  /** Internal: makes an unencrypted node refuse new users until it has its keys. `admin` is the result of `sealedAdmin`. */
  async sealUsers(address: Address, admin: Uint8Array, options: RequestOptions = {}): Promise<void> {
    await this.#changeKeys(address, ownCopy({ kind: "seal-users", key: admin } as const), options);
  }

  /** Returns a node's TLS certificate and its CA certificate as PEM. Empty if the node has none. */
  certificates(address: Address, options: RequestOptions = {}): Promise<string> {
    return this.installCertificate(address, "", options);
  }

  /** Installs a TLS key, its certificate and the trusted CAs on a node, as PEM. Returns the same as `certificates`. */
  async installCertificate(address: Address, text: string, options: RequestOptions = {}): Promise<string> {
    return (await this.#changeKeys(address, { kind: "certificate", text }, options)).certificates ?? "";
  }

  async #changeKeys(address: Address, change: ChangeKeysRequest["change"], options: RequestOptions) {
    validateOptions("option", options, REQUEST_NAMES);
    const how = { ...options, changes: change.kind !== "certificate" || change.text !== "" };
    return (await this.#caller.ask(nodeAt(address), { kind: "change-keys", change }, how)).body;
  }

  /** The hash of a node's state at the watermark `at`, or at its current watermark if `at` is 0. */
  stateHash(address: Address, at: Slot, options: RequestOptions = {}): Promise<HashAnswer> {
    return this.#askHash(address, { at }, options);
  }

  /** Starts an integrity check of a node's state. Poll `stateHash` for completion. A node that finds corruption exits. */
  scrub(address: Address, options: RequestOptions = {}): Promise<HashAnswer> {
    return this.#askHash(address, { at: 0 as Slot, scrub: true }, options);
  }

  async #askHash(address: Address, what: { at: Slot; scrub?: true }, options: RequestOptions) {
    const { kind, ...answer } = await this.#ask(nodeAt(address), { kind: "state-hash", ...what }, options);
    return answer;
  }

  /** Returns one page of a node's recording; undefined if it has been overwritten. */
  async recording(
    address: Address,
    page: number,
    options: RequestOptions = {},
  ): Promise<Uint8Array | undefined> {
    return (await this.#ask(nodeAt(address), { kind: "recording", page }, options)).content;
  }

  /** Fetches a snapshot from a node, which makes a new one unless its latest is recent enough. `timeoutMs` applies to each request. */
  async snapshot(address: Address, options: SnapshotOptions): Promise<PulledSnapshot> {
    const target = nodeAt(address);
    validateOptions("option", options, SNAPSHOT);
    const ask = <Sent extends Question>(question: Sent) => this.#caller.ask(target, question, options);
    return pullSnapshot(ask, options, this.#caller.timers);
  }

  /** Sets the leader lease of the root group, in ms; 0 turns it off. */
  async setLeaderLease(leaderLeaseMs: number, options: ChangeOptions = {}): Promise<void> {
    await this.#caller.change(() => ({ kind: "configure", leaderLeaseMs }), options);
  }

  /** Sets the leader placement policy, overriding any earlier `handOver`. Omitted fields are unchanged. */
  async setLeaderPolicy(policy: Partial<LeaderPolicy>, options: RequestOptions = {}): Promise<void> {
    validateOptions("option", policy, LEADER_POLICY_NAMES);
    const preferred =
      policy.preferred === undefined ? undefined : [...new Set(listOf(policy.preferred, "preferred"))];
    const change = { preferred, movesForSpeed: policy.movesForSpeed };
    const names = (await this.members(options)).membership.members.map(({ name }) => name);
    for (const name of preferred ?? [])
      if (!names.includes(name))
        throw misuse(`no member is named '${name}'; the members are ${names.join(", ")}`);
    await this.#caller.change(() => ({ kind: "set-leader-policy", change }), options);
  }

  /** Sets how many entries the audit trail keeps. A lower number drops entries at once. */
  async setAuditLimit(entries: number, options: ChangeOptions = {}): Promise<void> {
    await this.#caller.change(
      () => ({ kind: "limit-audit", entries: wholeNumber(entries, "entries") }),
      options,
    );
  }

  /** One page of the audit trail. */
  audit(options: AuditOptions = {}): Promise<AuditPage> {
    return auditPage(this.#caller, options);
  }

  /** Reports the cluster's load by client or by key. */
  load(options: LoadOptions): Promise<ClusterLoad> {
    return clusterLoad(this.#caller, options);
  }

  /** The membership according to the leader. */
  async members(options: RequestOptions = {}): Promise<MembersView> {
    return (await this.#caller.ask(LEADER, { kind: "members" }, options)).body.view;
  }

  /**
   * Applies one membership change if the epoch is still `epoch`, waits until it is settled, and returns the
   * new membership. An `add` may return unsettled while voters are far behind. Safe to repeat. `dryRun` returns the
   * same result without changing anything.
   */
  async changeMembers(
    change: { readonly epoch: number; readonly step: MemberStep; readonly dryRun?: boolean },
    options: RequestOptions = {},
  ): Promise<MembersView> {
    const { epoch, step, dryRun = false } = ownCopy(change);
    const how = { ...options, waitMs: CHANGE_WAIT_MS, changes: !dryRun };
    return (await this.#caller.ask(LEADER, { kind: "change-members", epoch, step, dryRun }, how)).body.view;
  }

  async #ask<Sent extends Question>(
    target: Target,
    question: Sent,
    options: RequestOptions,
  ): Promise<AnswerTo<Sent["kind"]>> {
    validateOptions("option", options, REQUEST_NAMES);
    return (await this.#caller.ask(target, question, options)).body;
  }
}
