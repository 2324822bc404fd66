import { setTimeout as sleep } from "node:timers/promises";
import { bytesOf } from "../../../src/client/arguments/key-bytes.ts";
import type { Action, Outcome } from "../../../src/lab/oracles/history/history.ts";
import { decodeTagged, encodeTagged } from "../../../src/lab/workload/stored-value.ts";
import { EtcdError, isEtcdError } from "../../../src/system/etcd-protocol/errors.ts";
import type { GrpcClient } from "../../../src/system/etcd-protocol/grpc-client.ts";
import type { KeyValue } from "../../../src/system/etcd-protocol/messages.generated.ts";
import type { WorkerDeps } from "./worker.ts";

const CHANCE = { get: 0.4, delete: 0.2, txn: 0.5, short: 0.15, ownKey: 0.4 } as const;
/** The short one is shorter than an election, so that some outcomes stay unknown. */
const TIMEOUT_MS = { long: 12_000, short: 250 } as const;
const PAUSE_MS = 100;

type Setup = Omit<WorkerDeps, "client" | "callers"> & { readonly connections: readonly GrpcClient[] };

/** Like a Worker, but it speaks etcd's protocol to the etcd listeners, with single requests and with transactions. */
export class EtcdWorker {
  readonly #setup: Setup;
  #puts = 0;
  #isStopping = false;

  constructor(setup: Setup) {
    this.#setup = setup;
  }

  /** Sends requests until `stop`, and ends with the one under way. */
  async run(): Promise<void> {
    const { random, keys, name, connections, thinkMsMax } = this.#setup;
    // Every write to a dead etcd listener would have an unknown outcome, so only one that has just answered gets one.
    let connection: GrpcClient | undefined;
    while (!this.#isStopping) {
      if (connection === undefined || random.isLucky(CHANCE.get)) {
        const key = random.isLucky(CHANCE.ownKey) ? keys.writable(name, random) : keys.readable(random);
        connection = random.pick(connections);
        if ((await this.#record(connection, key, { kind: "get" })).kind !== "read") connection = undefined;
      } else {
        const key = keys.writable(name, random);
        const put = { kind: "put", tag: `${name}.${++this.#puts}` } as const;
        const { kind } = await this.#record(
          connection,
          key,
          random.isLucky(CHANCE.delete) ? { kind: "delete" } : put,
        );
        keys.used(key, kind === "unknown");
        if (kind === "unknown") connection = undefined;
      }
      await sleep(connection === undefined ? PAUSE_MS : random.below(thinkMsMax + 1));
    }
  }

  stop(): void {
    this.#isStopping = true;
  }

  async #record(connection: GrpcClient, key: string, action: Action): Promise<Outcome> {
    const { history, name, random } = this.#setup;
    const open = history.invoke(name, key, action);
    const timeoutMs = random.isLucky(CHANCE.short) ? TIMEOUT_MS.short : TIMEOUT_MS.long;
    const send = random.isLucky(CHANCE.txn) ? inTxn : alone;
    const outcome = await send(connection, bytesOf(key), action, { timeoutMs }).catch((error) =>
      failed(action, error),
    );
    history.finish(open, outcome);
    return outcome;
  }
}

type Send = (
  connection: GrpcClient,
  key: Uint8Array,
  action: Action,
  options: { timeoutMs: number },
) => Promise<Outcome>;

const alone: Send = async (connection, key, action, options) => {
  if (action.kind === "get") {
    const { header, kvs } = await connection.call("KV.Range", { key }, options);
    return read(kvs[0], header?.revision ?? 0);
  }
  if (action.kind === "delete") {
    const { header, deleted } = await connection.call("KV.DeleteRange", { key }, options);
    return { kind: "deleted", deleted: deleted > 0, revision: header?.revision ?? 0 };
  }
  const { header, prevKv } = await connection.call(
    "KV.Put",
    { key, value: encodeTagged(action.tag), prevKv: true },
    options,
  );
  const revision = header?.revision ?? 0;
  return {
    kind: "put",
    version: (prevKv?.version ?? 0) + 1,
    createRevision: prevKv?.createRevision ?? revision,
    revision,
  };
};

/** The transaction reads the key after its write, and a delete depends on a compare. */
const inTxn: Send = async (connection, key, action, options) => {
  const get = { requestRange: { key } };
  const exists = { key, target: "VERSION", result: "GREATER", version: 0 } as const;
  const request =
    action.kind === "delete"
      ? { compare: [exists], success: [{ requestDeleteRange: { key } }] }
      : {
          success:
            action.kind === "get" ? [get] : [{ requestPut: { key, value: encodeTagged(action.tag) } }, get],
        };
  const { header, succeeded, responses } = await connection.call("KV.Txn", request, options);
  const revision = header?.revision ?? 0;
  const found = responses.at(-1)?.responseRange?.kvs[0];
  if (action.kind === "get") return read(found, revision);
  if (action.kind === "delete") return { kind: "deleted", deleted: succeeded, revision };
  return { kind: "put", version: found?.version ?? 0, createRevision: found?.createRevision ?? 0, revision };
};

function read(found: KeyValue | undefined, revision: number): Outcome {
  if (found === undefined) return { kind: "read", record: undefined, revision };
  const { value, version, createRevision, modRevision } = found;
  return {
    kind: "read",
    record: { tag: decodeTagged(value), version, createRevision, modRevision },
    revision,
  };
}

/** Throws for an error that no outage explains. */
function failed(action: Action, error: unknown): Outcome {
  if (!(error instanceof EtcdError)) throw error;
  const isRefused = (["noLeader", "tooManyRequests", "overloaded"] as const).some((name) =>
    isEtcdError(error, name),
  );
  if (!isRefused && error.code !== "Unavailable" && error.code !== "DeadlineExceeded") throw error;
  return isRefused || action.kind === "get" ? { kind: "not-applied", code: error.code } : { kind: "unknown" };
}
