import { EXPIRIES_BYTES_MAX, EXPIRIES_MAX, EXPIRY_BYTES, LEASE_KEYS_MAX } from "../../core/base/limits.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import { invalidKeyReason, invalidValueReason } from "../../core/kv/arguments/invalid-reasons.ts";
import { expiryBytes } from "../../core/kv/expiries.ts";
import { showEtcdLeaseId } from "../../core/kv/lease-id.ts";
import type { KeyValue } from "../../system/etcd-protocol/messages.generated.ts";
import { showKey } from "../../system/text/key-text.ts";
import { shortened } from "../../system/text/shortened.ts";

const SHOWN_MISFITS = 20;
const SHOWN_KEY_CHARACTERS = 200;

/** Counts etcd keys and records anything that exceeds kvd's limits. */
export class Census {
  keys = 0;
  leasedKeys = 0;
  /** The total size of keys and values. */
  bytes = 0;
  readonly keysOfLease = new Map<bigint, number>();
  readonly #shown: string[] = [];
  #misfits = 0;
  #leasedBytes = 0;

  addKey(item: Pick<KeyValue, "key" | "value" | "lease">): void {
    const { key, value, lease } = item;
    this.keys++;
    this.bytes += key.length + value.length;
    if (lease !== 0n) {
      this.#leasedBytes += expiryBytes(key);
      this.addLease(lease, 1);
    }
    const reason =
      this.keysOfLease.get(lease) === LEASE_KEYS_MAX + 1
        ? `its lease ${showEtcdLeaseId(lease)} has more than ${LEASE_KEYS_MAX} keys, which is the limit`
        : sizeProblem(item);
    if (reason !== undefined) this.addMisfit(key, reason);
  }

  /** Throws as soon as the limit is exceeded, to bound memory use. */
  addLease(lease: bigint, keys = 0): void {
    this.keysOfLease.set(lease, (this.keysOfLease.get(lease) ?? 0) + keys);
    this.leasedKeys += keys;
    if (this.#leasedBytes + EXPIRY_BYTES * this.keysOfLease.size <= EXPIRIES_BYTES_MAX) return;
    const count = this.leasedKeys + this.keysOfLease.size - 1;
    const names = count < EXPIRIES_MAX ? " for names of this length" : "";
    throw misfit([`etcd has more than ${count} leases and keys with a lease, which is kvd's limit${names}`]);
  }

  addMisfit(name: Uint8Array, reason: string): void {
    if (++this.#misfits <= SHOWN_MISFITS)
      this.#shown.push(`'${shortened(showKey(name), SHOWN_KEY_CHARACTERS)}': ${reason}`);
  }

  /** Throws a ProgramError that lists anything over the limits. */
  demandFit(): void {
    const unshown = this.#misfits - this.#shown.length;
    if (this.#misfits > 0) throw misfit([...this.#shown, ...(unshown > 0 ? [`and ${unshown} more`] : [])]);
  }
}

/** Why kvd cannot store this key or value. */
export function sizeProblem({ key, value }: Pick<KeyValue, "key" | "value">): string | undefined {
  return (invalidKeyReason(key) ?? invalidValueReason(value))?.message;
}

function misfit(lines: readonly string[]): ProgramError {
  const advice = "nothing was copied; delete or change these in etcd, and try again";
  return new ProgramError([...lines, advice].join("\n"), { reason: "refused", code: "too_large" });
}
