import { lookup } from "node:dns/promises";
import { isIP, isIPv6 } from "node:net";
import { usageError } from "../../../core/base/program-error.ts";
import type { Address } from "../../../core/base/seams.ts";
import {
  formatEndpoint,
  isLoopback,
  parseEndpoint,
  parseUrl,
  URL_FORM,
} from "../../../core/base/text/endpoint-text.ts";
import { withoutLocalhost } from "../../../system/text/listen-address.ts";

interface NamedAddress {
  readonly name: string;
  readonly address: Address;
}

/** Parses `HOST` or `HOST:PORT`. The usage error quotes `typed`, the whole argument, and its expected `form`. */
export function typedAddress(text: string, typed = `'${text}'`, form = "HOST:PORT"): Address {
  const address = parseEndpoint(text);
  if (address !== undefined) return address;
  const advice = isIPv6(text.trim()) ? ": an IPv6 address needs brackets, as in [::1]:7400" : "";
  throw usageError(`${typed} is not ${form}${advice}`);
}

/** Like `typedAddress`, for a client, which can also use a URL. */
export function typedEndpoint(text: string, typed?: string): Address {
  return parseUrl(text) ?? typedAddress(text, typed, text.includes("/") ? URL_FORM : "HOST:PORT");
}

/**
 * The address to record for a member. A host name stays a name, which each machine resolves itself, unless the
 * cluster is unencrypted and it resolves to loopback: then its IP address is recorded.
 */
export async function memberAddress(address: Address, isEncrypted = false): Promise<Address> {
  // Debian resolves a machine's own name to 127.0.1.1, which other machines cannot use.
  if (isEncrypted) return withoutLocalhost(address);
  if (isIP(address.host) !== 0) return address;
  const found = await lookup(address.host, { family: 4 }).catch(() => undefined);
  if (found === undefined || !isLoopback({ host: found.address, port: address.port })) return address;
  return { host: found.address, port: address.port };
}

/** Why one member could not reach another, if the addresses show it. */
export function unreachableReason(members: readonly NamedAddress[]): string | undefined {
  const at = ({ name, address }: NamedAddress): string => `${name} at ${formatEndpoint(address)}`;
  const wildcard = members.find(({ address }) => address.host === "0.0.0.0" || address.host === "::");
  if (wildcard !== undefined)
    return `other machines cannot reach ${at(wildcard)}: specify its host name or one of its IP addresses`;
  const local = members.find(({ address }) => isLoopback(address));
  if (local === undefined) return undefined;
  const remote = members.find(({ address }) => !isLoopback(address));
  if (remote !== undefined)
    return `${at(remote)} cannot reach ${at(local)}: a loopback address is reachable only from the same machine`;
  const other = members.find(({ address }) => isIPv6(address.host) !== isIPv6(local.address.host));
  if (other === undefined) return undefined;
  return `${at(local)} and ${at(other)} cannot reach each other: use either 127.0.0.1 or [::1] for all members`;
}
