import { failure, KvdError } from "../core/base/errors.ts";
import type { Slot } from "../core/base/ids.ts";
import { CHUNKS_ASKED_MAX } from "../core/base/limits.ts";
import type { Address, Timers } from "../core/base/seams.ts";
import type { OfferedSnapshot } from "../core/wire/reply-messages.ts";
import type { Request } from "../core/wire/request-messages.ts";
import type { Caller } from "./calls/caller.ts";
import { expectBody } from "./calls/exchange.ts";
import type { RequestOptions } from "./options.ts";

/** The polling interval while the node makes a snapshot. */
const MAKING_MS = 200;

/** How recent a snapshot must be. Meeting either bound is enough. */
export interface SnapshotOptions extends RequestOptions {
  /** The snapshot includes every slot below this one. */
  readonly least: Slot;
  /** Also accepts a snapshot that includes all changes older than this, in cluster time. */
  readonly maxAgeMs?: number;
}

/** A snapshot at one node. */
export interface PulledSnapshot {
  /** As storage encodes it. */
  readonly manifest: Uint8Array;
  /** The name of the node that has it. */
  readonly servedBy: string;
  /** Yields the sealed chunks in order, with only a few in memory. The caller verifies them. */
  chunks(): AsyncGenerator<Uint8Array, void, undefined>;
  /** Lets the node replace the snapshot, if the caller does not need its chunks. */
  release(): Promise<void>;
}

/** Asks a node for an existing or new snapshot. `timeoutMs` applies to each request. */
export async function pullSnapshot(
  address: Address,
  options: SnapshotOptions,
  deps: { readonly caller: Caller; readonly timers: Timers },
): Promise<PulledSnapshot> {
  const { caller, timers } = deps;
  const { least, maxAgeMs = 0, ...timing } = options;
  const target = { kind: "node", address } as const;
  const request = (id: number, timeoutMs: number): Request => {
    return { kind: "snapshot", id, timeoutMs, least, maxAgeMs };
  };
  for (;;) {
    const reply = await caller.ask(target, request, timing);
    const { offered } = expectBody(reply, "snapshot");
    if (offered !== undefined) {
      const { manifest } = offered;
      const ask = (index: number) => askChunk(index, { offered, address, timing, caller });
      // A request for the last chunk tells the node that it may replace the snapshot.
      const release = () => ask(Math.max(0, offered.chunks - 1)).then(ignore, ignore);
      return { manifest, servedBy: reply.servedBy, chunks: () => inOrder(offered.chunks, ask), release };
    }
    await new Promise<void>((resolve) => timers.after(MAKING_MS, resolve));
  }
}

async function askChunk(
  index: number,
  from: {
    readonly offered: OfferedSnapshot;
    readonly address: Address;
    readonly timing: RequestOptions;
    readonly caller: Caller;
  },
): Promise<Uint8Array> {
  const { offered, address, timing, caller } = from;
  const { hash } = offered;
  const request = (id: number, timeoutMs: number): Request => ({ kind: "chunk", id, timeoutMs, hash, index });
  const { content } = expectBody(await caller.ask({ kind: "node", address }, request, timing), "chunk");
  if (content !== undefined) return content;
  const message =
    "the node has replaced the snapshot, or found it damaged, before all of it was fetched; try again";
  throw new KvdError(failure("unavailable", "not_applied", message));
}

async function* inOrder(
  count: number,
  ask: (index: number) => Promise<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  const asked: Promise<Uint8Array>[] = [];
  for (let next = 0; next < count || asked.length > 0; ) {
    while (next < count && asked.length < CHUNKS_ASKED_MAX) {
      const chunk = ask(next++);
      // Avoids an unhandled rejection if the consumer stops early.
      chunk.catch(ignore);
      asked.push(chunk);
    }
    const first = asked.shift();
    if (first !== undefined) yield await first;
  }
}

function ignore(): void {}
