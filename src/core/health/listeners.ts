// Judges the HTTP and etcd APIs. A member votes whatever the state of its listeners, so they affect no quorum.

import type { AlarmKind } from "../wire/alarm.ts";
import { APIS, type Api, type ClusterFacts, type ListenerReport } from "../wire/health-messages.ts";
import { type GroupView, type Replica, reachesQuorum } from "./group-view.ts";

const NAMES = {
  http: { api: "the HTTP API", listener: "the HTTP interface" },
  etcd: { api: "the etcd API", listener: "the etcd listener" },
} as const;

const FAILURES = { down: "is down", certificate: "has an invalid certificate" } as const;

/** The only signs of a closed listener in the report of a 0.9.0 node. */
const CLOSING_ALARMS: readonly AlarmKind[] = ["certificate_unusable", "restart_needed"];

export interface ListenerFailure {
  readonly member: string;
  readonly api: Api;
  /** Appears in metric labels. */
  readonly cause: keyof typeof FAILURES;
  readonly text: string;
}

/** An API that some member is configured to serve. */
export interface ApiView {
  readonly api: Api;
  /** The members that serve it, or may. */
  readonly servers: readonly Replica[];
  /** Those of them that can take over another member's clients. */
  readonly reliable: readonly Replica[];
}

export function listenerFailuresOf(
  member: string,
  listeners: readonly ListenerReport[] = [],
): readonly ListenerFailure[] {
  return listeners.flatMap(({ api, state: cause }) =>
    cause === "off" || cause === "serving"
      ? []
      : [{ member, api, cause, text: `${NAMES[api].listener} of ${member} ${FAILURES[cause]}` }],
  );
}

/** `unreadable` are the members that serve no reads, even through an open listener. */
export function apiViews(
  facts: ClusterFacts,
  root: GroupView,
  unreadable: readonly string[],
): readonly ApiView[] {
  return APIS.flatMap((api) => {
    const offers = offersOf(api, facts, root);
    const serving = offers.filter(
      ({ replica: { name, condition }, listener }) =>
        condition !== "down" && !unreadable.includes(name) && (listener?.state ?? "serving") === "serving",
    );
    const reliable = serving.filter(
      ({ replica, listener, alarms }) =>
        replica.report !== undefined &&
        (listener !== undefined || !alarms.some(({ kind }) => CLOSING_ALARMS.includes(kind))),
    );
    const replicasOf = (some: typeof offers) => some.map(({ replica }) => replica);
    return offers.length === 0 ? [] : [{ api, servers: replicasOf(serving), reliable: replicasOf(reliable) }];
  });
}

/** The members that are meant to serve the API. `listener` is undefined for one that has not reported it. */
function offersOf(api: Api, { reports }: ClusterFacts, { replicas }: GroupView) {
  const all = replicas.map((replica) => {
    const { listeners, alarms = [] } = reports.find(({ name }) => name === replica.name) ?? {};
    return { replica, alarms, listener: listeners?.find((one) => one.api === api) };
  });
  const known = all.flatMap(({ listener }) =>
    listener === undefined || listener.state === "off" ? [] : listener,
  );
  const isExpectedAt = (name: string): boolean =>
    api === "etcd" ? reports.some(({ etcdMembers }) => etcdMembers?.includes(name)) : known.length > 0;
  // Remote clients cannot fail over to a loopback address.
  const isPublic = known.some(({ scope }) => scope === "network");
  return all.filter(({ replica, listener }) =>
    listener === undefined
      ? isExpectedAt(replica.name)
      : listener.state !== "off" && !(isPublic && listener.scope === "loopback"),
  );
}

export function apiOutageText(api: Api): string {
  return `no member serves ${NAMES[api].api}`;
}

/** Why the API might lose service without these members. Undefined if it will not, or has none to lose. */
export function apiRiskWithout(
  { api, servers, reliable }: ApiView,
  { voters, quorum }: GroupView,
  stopped: readonly string[],
): string | undefined {
  const stays = ({ name }: Replica): boolean => !stopped.includes(name);
  const isCovered = reliable.some((one) => stays(one) && reachesQuorum(one, voters.filter(stays), quorum));
  return servers.length === 0 || isCovered ? undefined : `no remaining member would serve ${NAMES[api].api}`;
}
