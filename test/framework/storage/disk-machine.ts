import { join } from "node:path";
import type { Test } from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { EMPTY_BYTES } from "../../../src/core/base/bytes.ts";
import { CLUSTER_0_2, type ClusterVersion } from "../../../src/core/base/cluster-version.ts";
import { ROOT_GROUP, slot } from "../../../src/core/base/ids.ts";
import type { Timers } from "../../../src/core/base/seams.ts";
import type { Operation } from "../../../src/core/kv/command.ts";
import { encodeBindings, FINGERPRINT_BYTES } from "../../../src/core/kv/exactly-once/bindings.ts";
import { Machine } from "../../../src/core/kv/machine.ts";
import { Overlay } from "../../../src/core/kv/memtable/overlay.ts";
import type { AppliedState } from "../../../src/core/kv/state.ts";
import { openStateThread } from "../../../src/node/daemon/state-thread.ts";
import { initDataDirectory, openDataDirectory } from "../../../src/node/storage/data-directory.ts";
import { PAUSE_MS } from "../../../src/node/storage/state/disk-pace.ts";
import type { WrittenPiece } from "../../../src/node/storage/state/piece-writer.ts";
import { batch, command, TestState, text } from "../fixtures/test-state.ts";
import { scratch } from "./scratch.ts";
import { learn } from "./snapshot-contract.ts";
import {
  comparable,
  crypto,
  deps,
  flush,
  flushOf,
  IDENTITY,
  pattern,
  stillTimers,
} from "./storage-fixture.ts";

export function put(key: number, bytes: number, seed = key): Operation {
  return { kind: "put", key: text(`k${key}`), value: pattern(bytes, seed), previous: false };
}

export function clearPrefix(prefix: string, stepKeys: number): Operation {
  return {
    kind: "clear-range",
    start: text(prefix),
    end: text(`${prefix}~`),
    limit: 0,
    stepKeys,
    scope: undefined,
  };
}

/** For a storage with a thread. Its pauses between pieces end at once, and no other timer fires. */
export function threadDeps(open = openStateThread) {
  const after: Timers["after"] = (delayMs, action) => {
    if (delayMs === PAUSE_MS) setImmediate(action);
    return stillTimers.after(delayMs, action);
  };
  return { ...deps, timers: { ...stillTimers, after }, openStateThread: open };
}

/** Opens the real thread, and calls `observe` before it gets the next piece. `pagesMax` overrides the disk's pace. */
export function afterEachPiece(
  observe: (piece: WrittenPiece) => unknown,
  pagesMax?: number,
): typeof openStateThread {
  return async (options) => {
    const thread = present(await openStateThread(options), "it starts");
    return {
      close: () => thread.close(),
      async run(kind, input, moved) {
        const output = await thread.run(kind, pagesMax === undefined ? input : { ...input, pagesMax }, moved);
        if (kind === "piece") observe(output as WrittenPiece);
        return output;
      },
    };
  };
}

export async function newStorage(t: Test, open = openStateThread) {
  const path = join(scratch(t), "data");
  await initDataDirectory(path, IDENTITY, crypto);
  return { path, storage: await openDataDirectory(path, threadDeps(open)) };
}

/** A machine on a real disk, and a second one on tables in memory. Each call of `write` is a slot and a flush. */
export async function setUp(t: Test, open = openStateThread, clusterVersion: ClusterVersion = CLUSTER_0_2) {
  const { path, storage } = await newStorage(t, open);
  await learn(storage, 200);
  const state = storage.state(ROOT_GROUP);
  const overlay = new Overlay(state, slot(1));
  const machine = new Machine(overlay, state.recovered, crypto);
  const model = new TestState();
  const twin = new Machine(model, model.recovered(), crypto);
  let [next, sequence] = [1, 0];
  const write = async (...operations: Operation[]) => {
    const commands = operations.map((operation) => command(operation, { sequence: ++sequence }));
    const bindings = encodeBindings(
      commands.map(() => ({ principal: "", hash: "0".repeat(FINGERPRINT_BYTES) })),
    );
    const content = { ...batch(0, ...commands), clusterVersion, bindings };
    overlay.add(machine.apply(slot(next), content).effects);
    model.add(twin.apply(slot(next++), content).effects);
    overlay.seal();
    await flush(state, {
      ...flushOf(next - 1, next, [], 0),
      ...present(overlay.nextFlush(slot(next)), "sealed"),
    });
    overlay.flushed(slot(next));
  };
  return { path, storage, state, model, write };
}

export function contentOf(state: AppliedState, compacted = 0): unknown {
  const items = [...state.range(EMPTY_BYTES, undefined)];
  return comparable([items, items.map(([key]) => state.get(key)), [...state.eventRows(compacted + 1)]]);
}
