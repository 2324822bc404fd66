import type { Address } from "../seams.ts";

const IPV4 = /^(?:(?:25[0-5]|2[0-4]\d|1?\d?\d)(?:\.(?!$)|$)){4}$/;

/** The default UDP port, shared by peers and clients. */
export const DEFAULT_PORT = 7400;

/** Checks the shape of an address from an untyped caller. Does not resolve the host. */
export function invalidAddressReason(address: unknown): string | undefined {
  const form = "an endpoint is { host, port }, such as { host: '127.0.0.1', port: 7400 }";
  if (typeof address !== "object" || address === null) return form;
  const { host, port } = address as Readonly<Record<string, unknown>>;
  if (typeof host !== "string" || host === "") return form;
  if (port === 0 && parseUrl(host)?.host === host) return undefined;
  const isPort = typeof port === "number" && Number.isInteger(port) && port >= 1 && port <= 65_535;
  return isPort ? undefined : `the port of ${host} must be an integer from 1 to 65535`;
}

/** Whether an endpoint is the URL of a gateway, which relays datagrams. */
export function isUrl(host: string): boolean {
  return /^https?:\/\//i.test(host);
}

/** Whether a host is an IP address rather than a name. */
export function isIpAddress(host: string): boolean {
  return IPV4.test(host) || host.includes(":");
}

/** Whether this is a loopback address, which allows large datagrams. */
export function isLoopback(address: Address): boolean {
  return address.host.startsWith("127.") || address.host === "::1";
}

/** Formats an address as `HOST:PORT`, with an IPv6 host in brackets. */
export function formatEndpoint(address: Address): string {
  if (address.port === 0 && isUrl(address.host)) return address.host;
  return address.host.includes(":") ? `[${address.host}]:${address.port}` : `${address.host}:${address.port}`;
}

/** The address in `HOST`, `HOST:PORT` or `[IPV6]:PORT`; the host is not resolved. Undefined when malformed. */
export function parseEndpoint(text: string): Address | undefined {
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([^:[\]\s,\p{Cf}]+))(?::(\d{1,5}))?$/u.exec(text.trim());
  if (match === null) return undefined;
  const host = match[1] ?? match[2];
  const port = match[3] === undefined ? DEFAULT_PORT : Number(match[3]);
  if (host === undefined || port < 1 || port > 65_535) return undefined;
  // A host name never ends in a number. The system resolver would read 46119 or 10.1 as an IPv4 address.
  if (match[2] !== undefined && /(?:^|\.)(?:\d+|0x[0-9a-f]*)\.?$/i.test(host) && !IPV4.test(host))
    return undefined;
  return { host, port };
}

export const URL_FORM = "http[s]://HOST[:PORT][/PATH]";

/** The endpoint for a URL of the form `URL_FORM`. Undefined for any other text. */
export function parseUrl(text: string): Address | undefined {
  const url = /^https?:\/\/[^\s@?#/]+[^\s?#]*$/i.test(text.trim()) ? URL.parse(text) : null;
  return url === null || url.username !== "" || url.password !== ""
    ? undefined
    : { host: url.href.replace(/(?:\/v1\/relay)?\/*$/, ""), port: 0 };
}
