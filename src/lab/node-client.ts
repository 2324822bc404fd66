import { Dispatcher } from "../client/calls/dispatcher.ts";
import type { ClientSystem } from "../client/calls/links.ts";
import type { Target } from "../client/calls/target.ts";
import { KvdError } from "../core/base/errors.ts";
import type { Address } from "../core/base/seams.ts";
import type { KeyRecord } from "../core/kv/key-record.ts";
import type { Reply } from "../core/wire/reply-messages.ts";
import type { Request } from "../core/wire/request-messages.ts";

export interface NodeCall {
  /** Builds the request for one attempt. */
  readonly request: (id: number, remainingMs: number) => Request;
  readonly timeoutMs: number;
  /** Whether the request may change the store; false by default. */
  readonly changes?: boolean;
  readonly group?: Target["group"];
}

export interface NodeRead {
  readonly record: KeyRecord | undefined;
  readonly revision: number;
}

/** A client that sends every request to one node. The library's client would switch to another node after a failure. */
export class NodeClient {
  readonly #address: Address;
  readonly #clock: ClientSystem["clock"];
  readonly #dispatcher: Dispatcher;

  /** Takes ownership of `deps.network`. */
  constructor(address: Address, deps: ClientSystem) {
    this.#address = address;
    this.#clock = deps.clock;
    this.#dispatcher = new Dispatcher([address], deps);
  }

  /** Cluster time, as reported by the node. */
  get time(): Dispatcher["time"] {
    return this.#dispatcher.time;
  }

  /** Rejects with a KvdError on a permanent error or a timeout. */
  ask(call: NodeCall): Promise<Reply> {
    return new Promise((resolve, reject) => this.start(call, resolve, reject));
  }

  start(call: NodeCall, settle: (reply: Reply) => void, fail: (error: KvdError) => void): void {
    const { request, timeoutMs, changes = false, group } = call;
    this.#dispatcher.start({
      target: { kind: "node", address: this.#address, ...(group !== undefined && { group }) },
      changes,
      timeoutMs,
      giveUpMs: this.#clock.nowMs() + timeoutMs,
      request,
      settle,
      fail: (failure) => fail(new KvdError(failure)),
    });
  }

  close(): void {
    this.#dispatcher.close();
  }
}

export function linearizableGet(key: Uint8Array): NodeCall["request"] {
  return (id, timeoutMs) => ({ kind: "get", id, timeoutMs, key, consistency: { level: "linearizable" } });
}

/** One linearizable read at one node, over a new connection. A follower answers it differently from the leader. */
export function readAtNode(
  address: Address,
  { key, timeoutMs }: { readonly key: Uint8Array; readonly timeoutMs: number },
  deps: ClientSystem,
): Promise<NodeRead> {
  const client = new NodeClient(address, deps);
  return new Promise((resolve, reject) => {
    client.start(
      { request: linearizableGet(key), timeoutMs },
      ({ body, revision }) => {
        client.close();
        if (body.kind === "record") resolve({ record: body.record, revision });
        else reject(new Error(body.kind));
      },
      (error) => {
        client.close();
        reject(error);
      },
    );
  });
}
