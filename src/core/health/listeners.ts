// Judges the HTTP and etcd APIs. A member votes whatever the state of its listeners, so they affect no quorum.

import { APIS, type Api, type ClusterFacts, type ListenerReport } from "../wire/health-messages.ts";
import { type GroupView, type Replica, reachesQuorum } from "./group-view.ts";

const NAMES = {
  http: { api: "the HTTP API", listener: "the HTTP interface" },
  etcd: { api: "the etcd API", listener: "the etcd listener" },
} as const;

const FAILURES = { down: "is down", certificate: "has an invalid certificate" } as const;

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
  /** The members that should serve it, whether or not they do. */
  readonly expected: readonly Replica[];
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
    // Remote clients cannot fail over to a loopback address.
    const isPublic = offers.some(({ listener }) => listener?.scope === "network");
    const reachable = offers.filter(({ listener }) => !(isPublic && listener?.scope === "loopback"));
    // A move from the network to loopback may be a mistake that a rolling restart is spreading.
    const remembered = offers.flatMap(({ listener, etcdMembers }) =>
      api === "etcd" && listener?.scope === "network" ? etcdMembers : [],
    );
    const expected = offers.filter((one) => reachable.includes(one) || remembered.includes(one.replica.name));
    const serving = reachable.filter(
      ({ replica: { name, condition }, listener }) =>
        condition !== "down" && !unreadable.includes(name) && (listener?.state ?? "serving") === "serving",
    );
    const reliable = serving.filter(({ replica }) => replica.report !== undefined);
    const replicasOf = (some: typeof offers) => some.map(({ replica }) => replica);
    return offers.length === 0
      ? []
      : [
          {
            api,
            expected: replicasOf(expected),
            servers: replicasOf(serving),
            reliable: replicasOf(reliable),
          },
        ];
  });
}

/** The members that have a listener for the API. `listener` is undefined for one that has not reported it. */
function offersOf(api: Api, { reports }: ClusterFacts, { replicas }: GroupView) {
  const all = replicas.map((replica) => {
    const { listeners, etcdMembers = [] } = reports.find(({ name }) => name === replica.name) ?? {};
    return { replica, etcdMembers, listener: listeners?.find((one) => one.api === api) };
  });
  const isKnown = all.some(({ listener }) => listener !== undefined && listener.state !== "off");
  const isExpectedAt = (name: string): boolean =>
    api === "etcd" ? reports.some(({ etcdMembers }) => etcdMembers?.includes(name)) : isKnown;
  return all.filter(({ replica, listener }) =>
    listener === undefined ? isExpectedAt(replica.name) : listener.state !== "off",
  );
}

export function apiOutageText(api: Api): string {
  return `no member serves ${NAMES[api].api}`;
}

/** Why the other members that should serve the API might not. Undefined if there are none, or if it is already down. */
export function apiRiskWithout(
  { api, expected, servers, reliable }: ApiView,
  { voters, quorum }: GroupView,
  stopped: readonly string[],
): string | undefined {
  const stays = ({ name }: Replica): boolean => !stopped.includes(name);
  const isCovered = reliable.some((one) => stays(one) && reachesQuorum(one, voters.filter(stays), quorum));
  const others = expected.filter(stays).map(({ name }) => name);
  if (servers.length === 0 || others.length === 0 || isCovered) return undefined;
  return `no remaining member would serve ${NAMES[api].api}: check ${api}.listen and the health of ${others.join(", ")}`;
}

/** Warns if only these members are configured for the API. A refusal would be permanent, because there is nothing to repair. */
export function apiGapWithout(
  { api, expected, servers }: ApiView,
  stopped: readonly string[],
): string | undefined {
  const names = expected.map(({ name }) => name);
  if (servers.length === 0 || names.some((name) => !stopped.includes(name))) return undefined;
  return `${NAMES[api].api} will be unavailable to the clients of ${names.join(", ")}, because no other member is configured to serve them`;
}
