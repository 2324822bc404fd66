import type { NodeMeasures } from "../../core/wire/status-messages.ts";

const DOOR = { what: "etcd door", callers: "etcd's clients", title: "kvd-etcd-door", event: "etcd_ended" };
const HTTP = { what: "HTTP interface", callers: "HTTP clients", title: "kvd-front", event: "http_ended" };

/** The state of a node's front process, and the words for it. Before 0.5, only a door had such a process. */
export function frontOf({ figures, settings }: NodeMeasures) {
  const figure = (name: string) => figures.get(`front_${name}`) ?? figures.get(`etcd_${name}`);
  const words = figures.has("etcd_up") ? DOOR : HTTP;
  const hasBoth = words === DOOR && figures.has("front_up") && settings.get("http") === "on";
  return {
    ...words,
    ...(hasBoth && { callers: `${DOOR.callers} and ${HTTP.callers}` }),
    isDown: figure("up") === 0,
    isFrozen: figure("frozen") === 1,
    restarts: figure("restarts") ?? 0,
  };
}
