import { figureOf, hasFigure } from "../../core/base/figures.ts";
import type { NodeMeasures } from "../../core/wire/status-messages.ts";

const ETCD = { what: "etcd listener", callers: "etcd clients", title: "kvd-etcd-door", event: "etcd_ended" };
const HTTP = { what: "HTTP interface", callers: "HTTP clients", title: "kvd-front", event: "http_ended" };

/** Describes the state of a node's gateway process. Before 0.5, only the etcd listener ran in such a process. */
export function gatewayStateOf(measures: NodeMeasures) {
  const figure = (name: "up" | "frozen" | "restarts") =>
    figureOf(measures, `front_${name}`) ?? figureOf(measures, `etcd_${name}`);
  const words = hasFigure(measures, "etcd_up") ? ETCD : HTTP;
  const hasBoth = words === ETCD && hasFigure(measures, "front_up") && measures.settings.get("http") === "on";
  return {
    ...words,
    ...(hasBoth && { callers: `${ETCD.callers} and ${HTTP.callers}` }),
    isDown: figure("up") === 0,
    isFrozen: figure("frozen") === 1,
    restarts: figure("restarts") ?? 0,
  };
}
