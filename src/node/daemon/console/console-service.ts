import { readFile } from "node:fs/promises";
import { formatEndpoint } from "../../../client/endpoint-text.ts";
import { openClient } from "../../../client/open.ts";
import type { Address, Timer, Timers } from "../../../core/base/seams.ts";
import type { NodeStatus } from "../../../core/wire/status-messages.ts";
import type { ClusterReport, HistoryReport } from "../../../front/console/reports.ts";
import type { ConsoleSource } from "../../../front/gateway/monitoring/console-routes.ts";
import { SystemClock } from "../../../system/io/system-clock.ts";
import { ActivityHistory, SAMPLE_MS } from "./activity-history.ts";
import { clusterReport, loneReport } from "./cluster-report.ts";
import { KubeTasks } from "./kube-tasks.ts";
import { SharedSurvey } from "./shared-survey.ts";

/** scripts/bundle-page.mjs writes them here. The path starts at the daemon's bundle, build/programs/cli. */
const ASSETS = new URL("../console/", import.meta.url);

/** The node in this process. */
export interface LocalNode {
  /** Its name. */
  readonly node: string;
  /** Where this process reaches it, which is often loopback. */
  readonly address: Address;
  /** Where the other members reach it; undefined while it is not a member. */
  readonly knownAt: () => Address | undefined;
  readonly status: () => NodeStatus;
  /** Undefined for a plain node. */
  readonly key: string | undefined;
}

/** Supplies the console of one node. Without a viewer, it only samples that node, and sends nothing. */
export class ConsoleService implements ConsoleSource {
  readonly #node: LocalNode;
  readonly #timers: Timers;
  readonly #history: ActivityHistory;
  readonly #survey: SharedSurvey;
  readonly #tasks = new KubeTasks();
  #sampling: Timer | undefined;

  constructor(node: LocalNode, timers: Timers) {
    this.#node = node;
    this.#timers = timers;
    const clock = new SystemClock();
    this.#history = new ActivityHistory(clock);
    const open = (key: string | undefined) =>
      openClient({ endpoints: [node.address], ...(key !== undefined && { key }) });
    this.#survey = new SharedSurvey({ open, clock, timers });
  }

  start(): void {
    this.#sampling = this.#timers.every(SAMPLE_MS, () => this.#history.add(this.#node.status()));
  }

  close(): void {
    this.#sampling?.cancel();
    this.#survey.close();
  }

  asset(name: string): Promise<string> {
    return readFile(new URL(name, ASSETS), "utf8");
  }

  async cluster(token: string | undefined): Promise<ClusterReport> {
    const report = await this.#report(token);
    const { node, address, knownAt } = this.#node;
    const endpoint = formatEndpoint(knownAt() ?? address);
    const members = report.members.map((member) => (member.name === node ? { ...member, endpoint } : member));
    return { ...report, members };
  }

  history(): HistoryReport {
    return this.#history.report();
  }

  readonly kube: ConsoleSource["kube"] = (request, viewer, signal) =>
    this.#tasks.run({ address: this.#node.address, key: this.#node.key, viewer, request }, signal);

  /** The other members of an encrypted cluster do not know the gateway's key, so it asks them with the viewer's. */
  async #report(token: string | undefined): Promise<ClusterReport> {
    const { key, address, status } = this.#node;
    const isEncrypted = key !== undefined;
    if (isEncrypted && token === undefined) return loneReport(status(), address);
    return clusterReport(await this.#survey.latest(isEncrypted ? token : undefined));
  }
}
