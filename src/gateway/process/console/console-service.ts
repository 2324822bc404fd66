import type { Client } from "../../../client/client.ts";
import { openClient } from "../../../client/open.ts";
import type { Address, Timers } from "../../../core/base/seams.ts";
import type { NodeStatus } from "../../../core/wire/status-messages.ts";
import { SystemClock } from "../../../system/io/system-clock.ts";
import type { ClusterReport, HistoryReport } from "../../console/reports.ts";
import type { ConsoleSource } from "../../http-api/monitoring/console-routes.ts";
import { ActivityHistory, SAMPLE_MS } from "./activity-history.ts";
import { clusterReport, loneReport } from "./cluster-report.ts";
import { KubeTasks } from "./kube-tasks.ts";
import { SharedPoll } from "./shared-poll.ts";

/** The gateway's own node. */
export interface ConsoleNode {
  /** The node's name. */
  readonly node: string;
  /** The node's address as seen from this process, often loopback. */
  readonly address: Address;
  readonly client: Pick<Client, "status">;
  /** The members' peer addresses. */
  readonly members: () => readonly { readonly name: string; readonly endpoint: string }[];
  /** Returns its status and metrics without a network request. */
  readonly sample: () => Promise<NodeStatus>;
  /** Undefined for an unencrypted node. */
  readonly key: string | undefined;
}

/** The backend for a node's console. With no user connected, it only samples locally and generates no traffic. */
export class ConsoleService implements ConsoleSource {
  readonly #node: ConsoleNode;
  readonly #timers: Timers;
  readonly #history: ActivityHistory;
  readonly #poll: SharedPoll;
  readonly #tasks = new KubeTasks();

  constructor(node: ConsoleNode, timers: Timers) {
    this.#node = node;
    this.#timers = timers;
    const clock = new SystemClock();
    this.#history = new ActivityHistory(clock);
    const open = (key: string | undefined) =>
      openClient({ endpoints: [node.address], ...(key !== undefined && { key }) });
    this.#poll = new SharedPoll({ open, clock, timers });
  }

  /** Samples the node for the lifetime of the process. */
  start(): void {
    this.#timers.every(SAMPLE_MS, () => void this.#node.sample().then((status) => this.#history.add(status)));
  }

  close(): void {
    this.#poll.close();
  }

  async cluster(token: string | undefined): Promise<ClusterReport> {
    const report = await this.#report(token);
    const own = this.#node.members().find(({ name }) => name === this.#node.node);
    const members = report.members.map((member) =>
      member.name === own?.name ? { ...member, endpoint: own.endpoint } : member,
    );
    return { ...report, members };
  }

  history(): HistoryReport {
    return this.#history.report();
  }

  readonly kube: ConsoleSource["kube"] = (request, viewer, signal) =>
    this.#tasks.run({ address: this.#node.address, key: this.#node.key, viewer, request }, signal);

  /** Other members of an encrypted cluster do not accept the gateway's key, so query them with the user's. */
  async #report(token: string | undefined): Promise<ClusterReport> {
    const { key, address, client } = this.#node;
    const isEncrypted = key !== undefined;
    if (isEncrypted && token === undefined) return loneReport(await client.status(address), address);
    return clusterReport(await this.#poll.latest(isEncrypted ? token : undefined));
  }
}
