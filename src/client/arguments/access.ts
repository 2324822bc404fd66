import type { Address } from "../../core/base/seams.ts";
import {
  invalidAddressReason,
  isUrl,
  parseEndpoint,
  parseUrl,
  URL_FORM,
} from "../../core/base/text/endpoint-text.ts";
import type { ClientOptions, OpenOptions } from "../options.ts";
import { listOf, misuse, shown } from "./misuse.ts";

/**
 * Parses the endpoints into addresses. Without endpoints, `variable` supplies KVD_ENDPOINTS, KVD_KEY_FILE and KVD_CA_FILE,
 * as for kvcli. Throws `bad_request`.
 */
export function withAccess(
  { endpoints, ...options }: OpenOptions,
  variable: (name: string) => string | undefined,
): ClientOptions {
  if (endpoints !== undefined) return { ...options, endpoints: addressesOf(endpoints, "endpoints") };
  const named = variable("KVD_ENDPOINTS") ?? "127.0.0.1";
  const hasKey = options.key !== undefined || options.keyFile !== undefined;
  const keyFile = hasKey ? undefined : variable("KVD_KEY_FILE");
  const caFile = variable("KVD_CA_FILE");
  return {
    ...(caFile ? { caFile } : {}),
    ...options,
    endpoints: addressesOf(named, "KVD_ENDPOINTS"),
    ...(keyFile ? { keyFile } : {}),
  };
}

function addressesOf(endpoints: NonNullable<OpenOptions["endpoints"]>, where: string): readonly Address[] {
  const all = typeof endpoints === "string" ? endpoints.split(",").filter((part) => part.trim()) : endpoints;
  if (listOf(all, where).length === 0) throw misuse(`at least one endpoint is required; ${where} has none`);
  const addresses = all.map((endpoint) => {
    const address = typeof endpoint === "string" ? (parseUrl(endpoint) ?? parseEndpoint(endpoint)) : endpoint;
    if (address === undefined)
      throw misuse(`${where}: ${shown(endpoint)} is not HOST, HOST:PORT or ${URL_FORM}`);
    const reason = invalidAddressReason(address);
    if (reason !== undefined) throw misuse(reason);
    return address;
  });
  if (new Set(addresses.map(({ host }) => isUrl(host))).size > 1)
    throw misuse(`${where} has both URLs and UDP addresses; a client uses only one kind`);
  return addresses;
}
