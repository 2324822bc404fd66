import { formatBallot, ROOT_GROUP } from "../../../core/base/ids.ts";
import { GROUPS_MAX } from "../../../core/base/limits.ts";
import { knownMetrics, type MetricEntry, metricOf } from "../../../core/base/metrics.ts";
import { isMonitored, problemNumber, releasedTimeOf } from "../../../core/kv/watched-backups.ts";
import type { LinkStats } from "../../../core/transport/service.ts";
import { copyMetrics, defragmentMetrics, type SentCopy } from "../../../core/wire/disk-metrics.ts";
import type {
  LeadingStatus,
  NodeMeasures,
  NodeStatus,
  PeerStatus,
} from "../../../core/wire/status-messages.ts";
import type { LinkSources } from "../access/link-sources.ts";
import type { Group } from "../groups/group.ts";
import type { Groups } from "../groups/groups.ts";
import { HiddenHistory } from "../history/history-size.ts";
import type { Survey } from "../leading/survey.ts";
import type { Bootstrapper } from "../members/bootstrapper.ts";
import type { ClusterAlarms } from "../members/cluster-alarms.ts";
import type { PeerDisks } from "../members/peer-disks.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import type { NodeBase } from "../replica/context.ts";
import type { Space } from "../space/space.ts";
import { hasUnappliedFinish } from "../writes/upgrade.ts";
import { diskMetrics } from "./disk-metrics.ts";
import { HealthChecks } from "./health-checks.ts";

interface Context
  extends Pick<
    NodeBase,
    | "alarms"
    | "certificates"
    | "clock"
    | "commits"
    | "counters"
    | "directorySize"
    | "homeState"
    | "identity"
    | "listeners"
    | "load"
    | "measures"
    | "name"
    | "network"
    | "options"
    | "random"
    | "roster"
    | "self"
    | "storage"
    | "timers"
    | "transport"
  > {
  readonly bootstrapper: Pick<Bootstrapper, "reason">;
  readonly disks: Pick<PeerDisks, "bootstrap" | "etcdUrlOf" | "hasServedNetwork" | "save">;
  readonly peers: Pick<PeerLinks, "linkTo">;
  readonly sources: LinkSources;
  readonly space: Space;
  readonly survey: Survey;
}

/** Builds the status of a node: its disk, its groups and its links. */
export class Status {
  readonly health: HealthChecks;
  readonly #context: Context;
  readonly #groups: Groups;
  readonly #hidden = new HiddenHistory();
  readonly #clusterAlarms: Pick<ClusterAlarms, "all">;
  readonly #scheduleIteration: () => void;

  constructor(
    context: Context,
    groups: Groups,
    clusterAlarms: Pick<ClusterAlarms, "all">,
    scheduleIteration: () => void,
  ) {
    this.health = new HealthChecks(context, groups, scheduleIteration);
    this.#context = context;
    this.#groups = groups;
    this.#clusterAlarms = clusterAlarms;
    this.#scheduleIteration = scheduleIteration;
  }

  /** Includes one group's metrics. Built as a single object literal, since the simulator calls this thousands of times a second. */
  of(group: Group): NodeStatus {
    const { name, options, identity, storage, network, transport, alarms, counters } = this.#context;
    const { state, time, consensus, replies } = group;
    const { view } = consensus;
    const { machine } = state;
    const clusterAlarms = this.#clusterAlarms.all;
    return {
      name,
      version: options.version,
      clusterVersion: machine.clusterVersion,
      leader: replies.head.leader,
      alarms: alarms.texts,
      voters: group.voters,
      peers: this.#peers(),
      counters: counters.withDrops(transport.drops()),
      id: identity.node,
      endpoint: `${network.local.host}:${network.local.port}`,
      clusterId: identity.clusterId,
      role: view.role,
      serving: view.serving,
      ballot: formatBallot(view.ballot),
      chosen: view.chosen,
      applied: state.applied,
      stateDurable: state.durable,
      firstKept: view.firstKept,
      end: view.end,
      digest: view.digest,
      stateHash: state.hashes.last,
      revision: state.totals.revision,
      keys: state.totals.keyCount,
      timeMs: time.offeredMs,
      leaderLeaseMs: machine.leaderLeaseMs,
      leased: view.leaseUntilMs > consensus.clock.nowMs(),
      logBytes: storage.logBytes(),
      stateBytes: group === this.#groups.home ? this.#groups.stateBytes : state.bytes,
      startCount: identity.startCount,
      damaged: view.damaged,
      ...(clusterAlarms.length > 0 && { clusterAlarms }),
    };
  }

  /** Handles a status request. The reply waits for the directory size, so it may be sent in a later iteration. */
  report(group: Group, answer: (status: NodeStatus) => void, checksHealth = false): void {
    if (checksHealth)
      return this.health.collect((health) =>
        this.report(this.#groups.home, (status) => answer({ ...status, ...(health && { health }) })),
      );
    this.#groups.watchFiles(0);
    const status = this.measured(group);
    const { directorySize } = this.#context;
    if (directorySize === undefined) return answer(status);
    void directorySize.bytes(this.#groups.defragmenter.stage).then((bytes) => {
      const metrics = new Map([...status.measures.figures, ...knownMetrics({ disk_files_bytes: bytes })]);
      answer({ ...status, measures: { ...status.measures, figures: metrics } });
      this.#scheduleIteration();
    });
  }

  /** The status with all metrics except the directory size. */
  measured(group: Group): NodeStatus & { readonly measures: NodeMeasures } {
    const { bootstrapper, options, load, listeners, space, storage } = this.#context;
    const { doorUrl: etcdUrl } = options;
    const groups = this.#groups;
    const { watermark, bytes } = storage.snapshots(ROOT_GROUP).latest ?? { watermark: 0, bytes: 0 };
    const measures = this.#context.measures.report([
      ...knownMetrics({
        founded: Number(bootstrapper.reason === undefined),
        groups_max: GROUPS_MAX,
        snapshot_slot: watermark,
        snapshot_bytes: bytes,
        snapshot_paused: groups.home.snapshots.isKept ? undefined : 1,
      }),
      ...diskMetrics(space),
    ]);
    const plain = this.of(group);
    const metrics = new Map([...measures.figures, ...this.#metrics(metricOf(measures, "backup_until_ms"))]);
    const counters = new Map([...plain.counters, ...load.counters(), ...this.#traffic()]);
    const status = {
      ...plain,
      counters,
      measures: { ...measures, figures: metrics },
      leading: this.#leading(group),
      ...(listeners && { listeners: listeners() }),
      ...(etcdUrl !== undefined && { doorUrl: etcdUrl }),
    };
    return groups.map.groups.length === 0 ? status : { ...status, groups: groups.statuses };
  }

  #leading({ placement: { lastMove } }: Group): LeadingStatus {
    const { homeState, survey, roster } = this.#context;
    const costs = survey.lastingCosts();
    return {
      policy: homeState.machine.leaderPolicy,
      ...(lastMove && {
        lastMove: { ...lastMove, from: roster.nameOf(lastMove.from), to: roster.nameOf(lastMove.to) },
      }),
      ...(costs && { costs }),
    };
  }

  /** `reportedBackupMs` is the progress of a backup that reports directly to this node instead of through the log. */
  #metrics(reportedBackupMs = 0): readonly MetricEntry[] {
    const { space, storage, sources, certificates, roster, self } = this.#context;
    const { home, all, defragmenter } = this.#groups;
    const { audit, sideLog } = home.state.machine;
    const { usage } = space;
    const host = roster.members.find(({ id }) => id === self)?.address.host;
    const own = knownMetrics({
      bootstrap_id: this.#context.disks.bootstrap.id
        ?.subarray(0, 6)
        .reduce((code, byte) => code * 256 + byte, 0),
      audit_limit: audit.limit,
      audit_dropped: audit.dropped,
      change_time_ms: Math.max(...all.map(({ state }) => state.machine.wallMs)),
      data_format: storage.format,
      links: sources.count,
      // The last report may be that of an off-site copy, which lags behind.
      backup_until_ms:
        Math.max(
          sideLog.backupUntilMs ?? 0,
          reportedBackupMs,
          ...sideLog.watched.map(({ untilMs }) => untilMs),
        ) || undefined,
      finish_pending: hasUnappliedFinish(home.context) ? 1 : undefined,
      range_deletes: all.reduce((sum, { state }) => sum + state.machine.clearings.length, 0) || undefined,
      disk_unused_bytes: defragmenter.unusedBytes,
      disk_expendable_bytes: this.#expendableBytes(),
      disk_available_bytes: usage && space.availableBytes,
      disk_used_bytes: usage?.usedBytes,
      disk_usable_bytes: usage?.usableBytes,
    });
    return [
      ...(certificates?.metrics(host) ?? []),
      ...own,
      ...space.backups.metrics,
      ...defragmentMetrics(defragmenter.progress),
      ...this.#copies(),
      ...this.#backups(),
    ];
  }

  /** Of several backups with one name, the oldest comes last, and so gives the metric its value. */
  #backups(): readonly MetricEntry[] {
    const { sideLog, principals } = this.#groups.home.state.machine;
    return sideLog.watched
      .filter((backup) => isMonitored(backup, (id) => principals.get(id) !== undefined))
      .sort((one, other) => other.untilMs - one.untilMs)
      .flatMap(({ name, untilMs, problem }): MetricEntry[] => {
        const time: MetricEntry = [`backup_until_ms:${name}`, releasedTimeOf({ untilMs, problem })];
        return problem === undefined ? [time] : [time, [`backup_problem:${name}`, problemNumber(problem)]];
      });
  }

  /** A defragmentation also renews the snapshot, if the node keeps one. That is then about as large as the state. */
  #expendableBytes(): number {
    const { context, state, snapshots } = this.#groups.home;
    const hiddenBytes = this.#hidden.bytes(context);
    const snapshotBytes = snapshots.usage.usedBytes - (snapshots.isKept ? state.bytes - hiddenBytes : 0);
    return Math.max(0, Math.round(context.storage.logBytes() + hiddenBytes + snapshotBytes));
  }

  /** A member may fetch the snapshots of several groups at once. */
  *#copies(): Iterable<MetricEntry> {
    const { roster, clock } = this.#context;
    const { all } = this.#groups;
    for (const { id, name } of roster.members) {
      const copies = all.flatMap(({ snapshots }) => snapshots.server.sentTo(id, clock.nowMs()) ?? []);
      const sum = (part: keyof SentCopy): number => copies.reduce((total, copy) => total + copy[part], 0);
      if (copies.length === 0) continue;
      yield* copyMetrics(name, {
        sentBytes: sum("sentBytes"),
        totalBytes: sum("totalBytes"),
        bytesPerSecond: sum("bytesPerSecond"),
      });
    }
  }

  *#traffic(): Iterable<readonly [string, number]> {
    const { self, roster, counters } = this.#context;
    for (const { id, name } of roster.members) {
      if (id === self) continue;
      const { sentBytes, receivedBytes, unsent } = counters.trafficWith(id);
      yield [`peer_sent_bytes_${name}`, sentBytes];
      yield [`peer_received_bytes_${name}`, receivedBytes];
      yield [`peer_sent_failures_${name}`, unsent];
    }
  }

  #peers(): readonly PeerStatus[] {
    const { self, roster, peers, transport } = this.#context;
    const others = roster.members.filter(({ id }) => id !== self);
    return others.map(({ id, name }) => {
      const link = peers.linkTo(id);
      return peerStatus(name, link === undefined ? undefined : transport.stats(link));
    });
  }
}

/** `stats` is undefined without a link. */
function peerStatus(name: string, stats: LinkStats | undefined): PeerStatus {
  if (stats === undefined) return { name, up: false, rttMs: 0, loss: 0 };
  const { rttMs, loss, inFlightBytes: _, verifiedMs: _verified, ...path } = stats;
  return { name, up: true, rttMs, loss, path };
}
