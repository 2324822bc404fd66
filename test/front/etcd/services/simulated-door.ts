import type { Test } from "tap";
import type { Client } from "../../../../src/client/client.ts";
import { kvService } from "../../../../src/front/etcd/services/kv-service.ts";
import { leaseService } from "../../../../src/front/etcd/services/lease-service.ts";
import type { DoorCall } from "../../../../src/front/etcd/services/service.ts";
import { decode, encode, type MessageName } from "../../../../src/system/etcd-protocol/codec.ts";
import { toEtcdError } from "../../../../src/system/etcd-protocol/errors.ts";
import type { RequestOf, ResponseOf } from "../../../../src/system/etcd-protocol/grpc-client.ts";
import {
  type KeyValue,
  METHODS,
  type Messages,
} from "../../../../src/system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../../src/system/etcd-protocol/schema.ts";
import { threeNodes } from "../../../client/world.ts";

type Unary =
  | `KV.${"Range" | "Put" | "DeleteRange" | "Txn" | "Compact"}`
  | `Lease.Lease${"Grant" | "Revoke" | "TimeToLive" | "Leases"}`;

export const bytes = (text: string): Uint8Array => Buffer.from(text);
export const ALL_KEYS = { key: bytes("\0"), rangeEnd: bytes("\0") };

/** Such as `a=1`. */
export function pairs(kvs: readonly (KeyValue | undefined)[] = []): string[] {
  return kvs.map((kv) => (kv ? `${Buffer.from(kv.key)}=${Buffer.from(kv.value)}` : "none"));
}

/** The message as its receiver sees it, with all defaults. */
export function sent<Name extends MessageName>(name: Name, message: Sparse<Messages[Name]>): Messages[Name] {
  return decode(name, encode(name, message));
}

/** A call without a deadline or a limit on its memory. */
export function callOf(client: Client): DoorCall {
  return {
    client,
    auditedClient: client,
    rights: undefined,
    source: "",
    signal: new AbortController().signal,
    options: { timeoutMs: 7000 },
    rangeDeleteOptions: { timeoutMs: 600_000 },
    serializable: "sequential",
    header: (revision) => ({ clusterId: 1n, memberId: 1n, raftTerm: 1, revision }),
    hold: () => {},
  };
}

/** The services for keys and leases on simulated nodes, without a server in front of them. */
export class SimulatedDoor {
  readonly store = threeNodes();
  readonly client: Client = this.store.world.client();
  /** The client of the calls. A test may put a view with fewer rights here. */
  caller = this.client;
  rights: DoorCall["rights"];
  heldBytes = 0;
  readonly leases = leaseService(this);
  readonly #methods: Record<string, unknown> = {
    ...kvService(128),
    ...this.leases,
  };

  /** Puts each `KEY=VALUE` at a revision of its own, from revision 2 on. */
  static async with(t: Test, ...entries: string[]): Promise<SimulatedDoor> {
    const door = new SimulatedDoor();
    t.teardown(() => door.client.close());
    await door.wait(door.client.advanceRevision(1));
    for (const [key = "", value = ""] of entries.map((entry) => entry.split("=")))
      await door.ask("KV.Put", { key: bytes(key), value: bytes(value) });
    return door;
  }

  call(): DoorCall {
    return {
      ...callOf(this.caller),
      rights: this.rights,
      hold: (count) => {
        this.heldBytes += count;
      },
    };
  }

  wait<Value>(promise: Promise<Value>): Promise<Value> {
    return this.store.world.resolve(promise);
  }

  /** Rejects with the error that a caller would get. */
  async ask<Name extends Unary>(name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name>> {
    const method = METHODS.find((one) => `${one.service}.${one.name}` === name);
    if (method === undefined) throw new Error(`there is no method ${name}`);
    const handle = this.#methods[method.name] as (request: unknown, call: DoorCall) => Promise<object>;
    try {
      const response = await this.wait(handle(sent(method.request, request as object), this.call()));
      return sent(method.response, response) as ResponseOf<Name>;
    } catch (error) {
      throw toEtcdError(error);
    }
  }

  async contents(): Promise<string[]> {
    const { items } = await this.wait(this.client.range());
    return items.map(({ key, record }) => `${Buffer.from(key)}=${Buffer.from(record.value)}`);
  }
}
