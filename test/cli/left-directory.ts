import { BALLOT_ZERO, nodeId, offsetSlot, ROOT_GROUP, type Slot, slot } from "../../src/core/base/ids.ts";
import type { Batch, Operation } from "../../src/core/kv/command.ts";
import { ChainDigest } from "../../src/core/paxos/log/digest.ts";
import type { Membership } from "../../src/core/paxos/membership/membership.ts";
import type { Value } from "../../src/core/paxos/value.ts";
import { encodeBatch, encodeCommand } from "../../src/core/wire/commands/command-codec.ts";
import { MEMBERSHIP_CODEC } from "../../src/core/wire/members/membership-codec.ts";
import { Replay } from "../../src/node/runtime/state/replay.ts";
import { initDataDirectory, openDataDirectory } from "../../src/node/storage/data-directory.ts";
import type { InitialIdentity } from "../../src/node/storage/format/identity-record.ts";
import type { Storage } from "../../src/node/storage/storage.ts";
import {
  bal,
  bytesOf,
  crypto,
  deps,
  promise,
  truncate,
  write,
} from "../framework/storage/storage-fixture.ts";

/** The base of the batches' cluster time, in ms. Each batch adds an offset for its slot. */
export const MADE_MS = 1_700_000_000_000;

/** A slot's value, and the round at which it was accepted. */
export interface LeftSlot {
  readonly value: Value;
  readonly round?: number;
}

/** The content of a stopped node's directory. */
export interface Left {
  readonly node: number;
  /** From slot 1 on; undefined: never accepted here. */
  readonly slots: readonly (LeftSlot | undefined)[];
  /** Exclusive. */
  readonly learned: number;
  /** Exclusive; by default the state has all that is learned. */
  readonly flushed?: number;
  /** The log is truncated below it. */
  readonly firstKept?: number;
  /** The slots that built a diverged state, if they differ from the log. */
  readonly applied?: readonly LeftSlot[];
  readonly hasSnapshot?: boolean;
  readonly voters?: number;
  readonly cluster?: number;
}

/** A batch of one put: `key` becomes `text`. The same arguments give the same bytes. */
export function putAt(at: number, key: string, text: string): LeftSlot {
  return batchAt(at, { kind: "put", key: bytesOf(key), value: bytesOf(text), previous: false });
}

export function batchAt(
  at: number,
  operation: Operation,
  more: Pick<Batch, "clusterVersion" | "bindings"> = {},
): LeftSlot {
  const identity = {
    client: new Uint8Array(16).fill(at),
    sequence: 1,
    acknowledged: 0,
    deadlineMs: MADE_MS + 60_000,
  };
  const stamps = { stampMs: MADE_MS + at, wallMs: MADE_MS + at, stampBallot: BALLOT_ZERO, ...more };
  return { value: { kind: "batch", bytes: encodeBatch(stamps, [encodeCommand(identity, operation)]) } };
}

/** Slots 1 to `count`: each puts a key of its own, `k1` to `kN`. */
export function puts(count: number): LeftSlot[] {
  return Array.from({ length: count }, (_, index) => putAt(index + 1, `k${index + 1}`, "as written"));
}

/** Makes the directory as a node would have left it. */
export async function makeLeft(path: string, left: Left): Promise<void> {
  const { slots, learned, flushed = learned } = left;
  await initDataDirectory(path, identityOf(left), crypto);
  const storage = await openDataDirectory(path, deps);
  const rounds = slots.map((one) => one?.round ?? 1);
  const entries = slots.flatMap((one, index) =>
    one === undefined
      ? []
      : [
          {
            kind: "entry",
            entry: { slot: slot(index + 1), ballot: bal(one.round ?? 1), value: one.value, chosen: false },
          } as const,
        ],
  );
  const valueAt = (at: Slot): Value => {
    const value = slots[at - 1]?.value;
    if (value === undefined) throw new Error(`there is no slot ${at}`);
    return value;
  };
  const chain = new ChainDigest(crypto);
  let digest = 0;
  for (let at = slot(1); at < learned; at = offsetSlot(at, 1)) digest = chain.extend(digest, at, valueAt(at));
  const mark = { kind: "learned", watermark: slot(learned), digest } as const;
  await write(storage, promise(Math.max(1, ...rounds)), ...entries, ...(learned > 1 ? [mark] : []));
  await replayed(storage, slot(flushed), (at) => left.applied?.[at - 1]?.value ?? valueAt(at));
  if (left.firstKept !== undefined) await write(storage, truncate(left.firstKept));
  if (left.hasSnapshot === true) await new Promise((resolve) => storage.snapshots(ROOT_GROUP).write(resolve));
  await storage.close();
}

function replayed(storage: Storage, end: Slot, valueAt: (at: Slot) => Value): Promise<void> {
  return new Promise((resolve, reject) => {
    const state = storage.state(ROOT_GROUP);
    const onEnd = (error?: unknown): void => (error === undefined ? resolve() : reject(error));
    new Replay({ group: ROOT_GROUP, ...deps, state, end, valueAt, onApplied: () => undefined, onEnd });
  });
}

function identityOf({ node, voters = 3, cluster = 7 }: Left): InitialIdentity {
  return {
    clusterId: new Uint8Array(32).fill(cluster),
    node: nodeId(node),
    incarnation: new Uint8Array(16).fill(node),
    genesis: genesisOf(voters),
  };
}

/** The initial members: n1, n2 and so on, all voters. */
export function genesisOf(voters: number): Membership {
  return {
    epoch: 1,
    members: Array.from({ length: voters }, (_, index) => ({
      id: nodeId(index + 1),
      name: `n${index + 1}`,
      address: { host: "127.0.0.1", port: 7401 + index },
      role: "voter",
      incarnation: new Uint8Array(16).fill(index + 1),
    })),
    nextNodeId: voters + 1,
  };
}

/** The first change of the members. */
export function memberChange(membership: Membership): LeftSlot {
  return { value: { kind: "membership", bytes: MEMBERSHIP_CODEC.encode({ replaces: 1, membership }) } };
}
