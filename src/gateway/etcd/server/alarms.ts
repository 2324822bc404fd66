import { ROOT_GROUP } from "../../../core/base/ids.ts";
import type { AlarmKind } from "../../../core/wire/alarm.ts";
import type { NodeView } from "../../../node/daemon/gateway-messages.ts";
import type { AlarmMember, RangeRequest } from "../../../system/etcd-protocol/messages.generated.ts";

// An etcd alarm stops the whole cluster, so etcd's tools treat any member that lists one as unhealthy. A kvd alarm affects
// only one member. The listener therefore reports all alarms to an operator, but only its own to a health check.

/** The other alarm kinds have no etcd equivalent. */
const ETCD_ALARMS: Partial<Record<AlarmKind, AlarmMember["alarm"]>> = {
  disk_full: "NOSPACE",
  quota_full: "NOSPACE",
  quarantined: "CORRUPT",
};

const HEALTH_KEY = Buffer.from("health");

/** The alarms of all members, in etcd's terms. The listener serves only the root group. */
export function etcdAlarms({ status, members, isFull }: NodeView): readonly AlarmMember[] {
  const alarms = (status.clusterAlarms ?? []).filter(({ group }) => group === ROOT_GROUP);
  return members.flatMap(({ id, name }) => {
    const raised = new Set(
      alarms.flatMap(({ member, kind }) => (member === name && ETCD_ALARMS[kind]) || []),
    );
    // An alarm outlasts its cause by a few seconds, but the listener knows whether its own node currently refuses writes.
    if (id === status.id && isFull) raised.add("NOSPACE");
    else if (id === status.id) raised.delete("NOSPACE");
    return [...raised].map((alarm) => ({ memberID: BigInt(id), alarm }));
  });
}

export function ownEtcdAlarms(view: NodeView): readonly AlarmMember[] {
  return etcdAlarms(view).filter(({ memberID }) => memberID === BigInt(view.status.id));
}

/**
 * `etcdctl endpoint health` sends the same request for alarms as `etcdctl alarm list`. The only difference is that it first
 * reads the key `health` over the same connection.
 */
export class HealthChecks {
  readonly #connections = new WeakSet<object>();

  /** Call for each unary request. Returns true for the alarm request that completes a health check. */
  see(connection: object, method: string, request: unknown): boolean {
    if (method !== "Range") return method === "Alarm" && this.#connections.delete(connection);
    const { key } = request as RangeRequest;
    if (key.length === HEALTH_KEY.length && HEALTH_KEY.equals(key)) this.#connections.add(connection);
    return false;
  }
}
