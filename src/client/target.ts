import type { Address } from "../base/seams.ts";
import { invalidAddressReason } from "./endpoint-text.ts";
import { misuse } from "./misuse.ts";

/** Where a request goes: to the leader (possibly forwarded), to any replica, or to one specific node. */
export type Target =
  | { readonly kind: "leader" }
  | { readonly kind: "replica" }
  | { readonly kind: "node"; readonly address: Address };

/** Targets one node. Throws `bad_request` for an invalid address. */
export function nodeAt(address: Address): Target {
  const reason = invalidAddressReason(address);
  if (reason !== undefined) throw misuse(reason);
  return { kind: "node", address };
}
