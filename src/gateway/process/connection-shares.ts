import type { GatewayProcessSetup } from "../../node/daemon/gateway-messages.ts";

type Ports = Pick<GatewayProcessSetup, "etcd" | "http">;

/** Upper limits regardless of the available descriptors. At its limit, a port leaves a quarter of the memory to the other. */
function limitsOf({ etcd, http }: Ports) {
  return {
    /** A Kubernetes API server opens about 200. */
    etcd: etcd?.tls ? 3800 : 8192,
    /** `etcd.metrics_listen` serves only scrapers and probes. */
    metrics: 256,
    http: http?.tls ? 4500 : 16_384,
  };
}

/** File descriptors reserved for uses other than connections. An idle gateway needs about 30. */
const DESCRIPTORS_KEPT = 96;
const SHARE_MIN = 4;

/** Per-port connection limits. */
export type ConnectionShares = ReturnType<typeof limitsOf>;

/** Partitions file descriptors so that one port's clients cannot starve other ports or the gateway itself. */
export function connectionShares(
  { etcd, http }: Ports,
  descriptorsMax = Number.POSITIVE_INFINITY,
): ConnectionShares {
  let left = descriptorsMax - DESCRIPTORS_KEPT;
  const take = (port: keyof ConnectionShares, part: number): number => {
    const share = Math.max(SHARE_MIN, Math.min(limitsOf({ etcd, http })[port], Math.floor(left * part)));
    left -= share;
    return share;
  };
  return {
    metrics: etcd?.metricsListen === undefined ? 0 : take("metrics", 1 / 16),
    etcd: etcd === undefined ? 0 : take("etcd", http === undefined ? 1 : 7 / 8),
    http: http === undefined ? 0 : take("http", 1),
  };
}

/** The alarm for a port that refuses connections. */
export function surplusText(
  port: "etcd" | "http",
  shares: ConnectionShares,
  ports: Ports,
  hasMemory: boolean,
): string {
  const what = port === "etcd" ? "the etcd listener" : "the HTTP interface";
  const displaces = port === "etcd" ? " (unauthenticated connections are closed first)" : "";
  if (!hasMemory)
    return `${what} refuses new connections: the gateway's memory for clients is full; spread them over more nodes${displaces}`;
  const limit =
    shares[port] < limitsOf(ports)[port]
      ? ", the maximum for its file descriptor limit; raise ulimit -n, or LimitNOFILE= in the unit, or"
      : ", which is its limit;";
  return `${what} refuses new connections: it has ${shares[port]}${limit} find the client that is opening them${displaces}`;
}
