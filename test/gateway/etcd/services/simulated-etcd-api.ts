import type { Test } from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { type Failure, KvdError } from "../../../../src/core/base/errors.ts";
import { kvService } from "../../../../src/gateway/etcd/services/kv-service.ts";
import { leaseService } from "../../../../src/gateway/etcd/services/lease-service.ts";
import type { EtcdCall } from "../../../../src/gateway/etcd/services/service.ts";
import { NodePort } from "../../../../src/gateway/port/node-port.ts";
import { decode, encode, type MessageName } from "../../../../src/system/etcd-protocol/codec.ts";
import { toEtcdError } from "../../../../src/system/etcd-protocol/errors.ts";
import type { RequestOf, ResponseOf } from "../../../../src/system/etcd-protocol/grpc-client.ts";
import {
  type KeyValue,
  METHODS,
  type Messages,
} from "../../../../src/system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../../src/system/etcd-protocol/schema.ts";
import { callOf } from "../../../framework/etcd/etcd-call.ts";
import { KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";

type Unary =
  | `KV.${"Range" | "Put" | "DeleteRange" | "Txn" | "Compact"}`
  | `Lease.Lease${"Grant" | "Revoke" | "TimeToLive" | "Leases"}`;

type Question = Readonly<Record<string, unknown>> & { readonly kind?: string; readonly limit?: number };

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

/** The services for keys and leases at a node of a plain cluster in virtual time, without a server in front of them. */
export class SimulatedEtcdApi {
  readonly cluster: KeyedCluster;
  readonly node: number;
  readonly gateway: ReturnType<KeyedCluster["gateway"]>;
  readonly client: KeyedCluster["admin"];
  /** Those of the calls. */
  rights: EtcdCall["rights"];
  /** That of the last call. */
  memory: EtcdCall["memory"] | undefined;
  /** Sees each read and each poll first. It may refuse it, or return another question. */
  intercept: (question: Question) => Failure | Question | undefined = () => undefined;
  /** Gets each answer to a read before the etcd listener does. */
  afterRead: (answer: object) => Promise<unknown> | undefined = () => undefined;
  readonly leases = leaseService();
  readonly #methods: Record<string, unknown> = {
    ...kvService(128),
    ...this.leases,
  };

  constructor(t: Test, cluster: KeyedCluster, role: string) {
    this.cluster = cluster;
    this.client = cluster.admin;
    this.node = cluster.nodes.findIndex((node) => node.status().role === role);
    this.gateway = cluster.gateway(this.node);
    const api = this;
    const { read } = NodePort.prototype;
    t.capture(
      NodePort.prototype,
      "read",
      async function (this: NodePort, question: Question, ...rest: unknown[]) {
        const asked = api.intercept(question) ?? question;
        if ("code" in asked) throw new KvdError(asked as Failure);
        const answer: object = await Reflect.apply(read, this, [asked, ...rest]);
        await api.afterRead(answer);
        return answer;
      },
    );
  }

  /** The node's end of its stream. */
  get nodeStream() {
    return present(this.cluster.gatewayStreams[this.node], "a node has that role").other;
  }

  /** The leader's etcd listener. Puts each `KEY=VALUE` at a revision of its own, from revision 2 on. */
  static with(t: Test, ...entries: string[]): Promise<SimulatedEtcdApi> {
    return SimulatedEtcdApi.at("leader", t, ...entries);
  }

  static async at(role: "leader" | "follower", t: Test, ...entries: string[]): Promise<SimulatedEtcdApi> {
    const cluster = new KeyedCluster({}, { isPlain: true });
    t.teardown(() => cluster.admin.close());
    await cluster.ended(cluster.admin.advanceRevision(1));
    const api = new SimulatedEtcdApi(t, cluster, role);
    await api.ask("KV.Range", { key: bytes("a") });
    for (const [key = "", value = ""] of entries.map((entry) => entry.split("=")))
      await api.ask("KV.Put", { key: bytes(key), value: bytes(value) });
    return api;
  }

  call(): EtcdCall {
    const call = callOf(this.gateway.port, this.rights);
    this.memory = call.memory;
    return call;
  }

  wait<Value>(promise: Promise<Value>): Promise<Value> {
    return this.cluster.ended(promise);
  }

  /** Rejects with the error that a caller would get. */
  async ask<Name extends Unary>(name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name>> {
    const method = METHODS.find((one) => `${one.service}.${one.name}` === name);
    if (method === undefined) throw new Error(`there is no method ${name}`);
    const handle = this.#methods[method.name] as (request: unknown, call: EtcdCall) => Promise<object>;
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
