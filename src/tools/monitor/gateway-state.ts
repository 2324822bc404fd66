import { hasMetric, metricOf } from "../../core/base/metrics.ts";
import type { NodeMeasures } from "../../core/wire/status-messages.ts";

const ETCD = { what: "etcd listener", callers: "etcd clients", title: "kvd-etcd-door", event: "etcd_ended" };
const HTTP = { what: "HTTP interface", callers: "HTTP clients", title: "kvd-front", event: "http_ended" };

/** Describes the state of a node's gateway process. Before 0.5, only the etcd listener ran in such a process. */
export function gatewayStateOf(measures: NodeMeasures) {
  const metric = (name: "up" | "frozen" | "restarts") =>
    metricOf(measures, `front_${name}`) ?? metricOf(measures, `etcd_${name}`);
  const words = hasMetric(measures, "etcd_up") ? ETCD : HTTP;
  const hasBoth = words === ETCD && hasMetric(measures, "front_up") && measures.settings.get("http") === "on";
  return {
    ...words,
    ...(hasBoth && { callers: `${ETCD.callers} and ${HTTP.callers}` }),
    isDown: metric("up") === 0,
    isFrozen: metric("frozen") === 1,
    restarts: metric("restarts") ?? 0,
  };
}
