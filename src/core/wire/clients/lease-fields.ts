import protobuf from "protobufjs/minimal.js";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { Lifetime } from "../../kv/arguments/operation-parts.ts";
import { isWideLeaseId } from "../../kv/lease-id.ts";
import { count, declaredMessage, optional, positive, text } from "../declared-message.ts";
import { bytesField, countField, malformed, textField } from "../fields.ts";
import type { LeaseItem, ReplyBody } from "../reply-messages.ts";
import { kvd } from "../schema.generated.js";

// Lease lists and key lifetimes.

interface LifetimeBody {
  readonly ttlMs: number;
  readonly leaseId: number;
}

/** Together with a time to live, this lease id means "keep the key's current lifetime". */
const KEPT = 1;
const STAYS = {};
const NO_OWNER = {};
/** Longer than any valid principal id. */
const OWNER_CHARACTERS_MAX = 256;

export const LEASE = declaredMessage<kvd.LeaseItem.$Properties, LeaseItem>({
  id: positive("lease id"),
  ttlMs: positive("time to live"),
  timeLeftMs: count("time left"),
  keyCount: count("count of keys"),
  keys: (keys) => keys.map(bytesField),
  owner: optional(text("owner", OWNER_CHARACTERS_MAX)),
  wideLeaseId: optional((id: string) => wideIdField(id)?.wideLeaseId),
});

/** Tags in kvd.proto: of `LeasesReply.leases` and `LeaseItem.keys`. */
const [LEASE_TAG, KEY_TAG] = [0x3a, 0x2a];

export const LEASES_REPLY = {
  encode: (reply: kvd.LeasesReply.$Properties & { encoded?: Uint8Array }, writer: protobuf.Writer) =>
    kvd.LeasesReply.encode(reply, writer).raw(reply.encoded ?? EMPTY_BYTES),
  decode: (reader: protobuf.Reader) => kvd.LeasesReply.decode(reader),
};

/** Encodes a reply's leases while they are read. Encoding 100,000 at the end would block the node. */
export class LeasesWriter {
  readonly #writer = protobuf.Writer.create();

  /** Its keys follow, and then `endLease`. */
  addLease(item: kvd.LeaseItem.$Properties): void {
    kvd.LeaseItem.encode(item, this.#writer.uint32(LEASE_TAG).fork());
  }

  addKey(key: Uint8Array): void {
    this.#writer.uint32(KEY_TAG).bytes(key);
  }

  endLease(): void {
    this.#writer.ldelim();
  }

  finish(more: boolean): ReplyBody {
    return { kind: "leases", leases: [], encoded: this.#writer.finish(), more };
  }
}

/**
 * Both numbers are 0 for a key that never expires. Both are above 0 to keep the current lifetime: older versions refuse
 * that combination, so they cannot apply it differently from newer members.
 */
export function lifetimeBody(lifetime: Lifetime | undefined): LifetimeBody {
  if (lifetime?.kind === "kept") return { ttlMs: lifetime.newTtlMs + 1, leaseId: KEPT };
  return {
    ttlMs: lifetime?.kind === "ttl" ? lifetime.ttlMs : 0,
    leaseId: lifetime?.kind === "lease" ? lifetime.leaseId : 0,
  };
}

/** Decodes the output of `lifetimeBody` as an operation property. */
export function lifetimeField(
  ttlMs: number | null | undefined,
  leaseId: number | null | undefined,
): { readonly lifetime?: Lifetime } {
  const ttl = countField(ttlMs ?? 0, "time to live");
  const lease = countField(leaseId ?? 0, "lease id");
  if (ttl > 0 && lease > 0) {
    if (lease !== KEPT) malformed("a TTL and a lease are mutually exclusive");
    return { lifetime: { kind: "kept", newTtlMs: ttl - 1 } };
  }
  if (ttl > 0) return { lifetime: { kind: "ttl", ttlMs: ttl } };
  return lease > 0 ? { lifetime: { kind: "lease", leaseId: lease } } : STAYS;
}

/** Decodes the optional owner of a lease or operation. */
export function ownerField(owner: string | null | undefined): { readonly owner?: string } {
  if (owner === null || owner === undefined || owner === "") return NO_OWNER;
  return { owner: textField(owner, OWNER_CHARACTERS_MAX, "owner") };
}

/** Decodes the optional wide lease ID. */
export function wideIdField(text: string | null | undefined): { readonly wideLeaseId: string } | undefined {
  if (!text) return undefined;
  if (!isWideLeaseId(text)) malformed("a wide lease id is not a 64-bit integer outside the safe range");
  return { wideLeaseId: text };
}
