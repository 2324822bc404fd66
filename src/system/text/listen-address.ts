import { isIP } from "node:net";
import type { Address } from "../../core/base/seams.ts";
import { formatEndpoint, parseEndpoint } from "../../core/base/text/endpoint-text.ts";

/** Parses `IP:PORT` or `localhost:PORT`; undefined for anything else. */
export function listenAddress(text: string): Address | undefined {
  const address = /:\d+$/.test(text.trim()) ? parseEndpoint(text) : undefined;
  if (address === undefined) return undefined;
  const host = address.host.toLowerCase() === "localhost" ? "127.0.0.1" : address.host;
  return isIP(host) === 0 ? undefined : { host, port: address.port };
}

/** Replaces the host `localhost` with 127.0.0.1. */
export function withoutLocalhost(address: Address): Address {
  return listenAddress(formatEndpoint(address)) ?? address;
}
