import type { Account } from "../../../core/admission/account.ts";
import type { Clock, Timers } from "../../../core/base/seams.ts";
import type { Rights } from "../../../core/kv/access/rights.ts";
import type { Consistency } from "../../../core/wire/request-messages.ts";
import type { ResponseHeader, Signatures } from "../../../system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../system/etcd-protocol/schema.ts";
import type { NodePort, PortOptions } from "../../port/node-port.ts";

/** State shared by all requests on a listener. Each service is created from it once. */
export interface EtcdApi {
  /** Has all permissions. Only for the listener's internal queries, never for a client's keys. */
  readonly port: NodePort;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** One call of a method, over gRPC or JSON. */
export interface EtcdCall {
  /** Undefined if authentication is disabled. */
  readonly rights: Rights | undefined;
  /** Whether this alarm request is part of `etcdctl endpoint health`. */
  readonly isHealthCheck?: boolean;
  /** The caller's IP address. */
  readonly source: string;
  /** Sends requests with `options`. */
  readonly port: NodePort;
  /**
   * Aborts when the call ends for any reason: disconnect, deadline or lost permissions. It is expensive and created lazily,
   * so methods that only wait for the store avoid it.
   */
  readonly signal: AbortSignal;
  /** Options for the next store request: the caller's permissions and remaining time, capped at the listener's limit. */
  readonly options: PortOptions;
  /** Options for a range delete, which has a much longer timeout, capped at the deadline. */
  readonly rangeDeleteOptions: PortOptions;
  /** The consistency level for reads that etcd serves from local state. No leader is required. */
  readonly serializable: Consistency;
  header(revision: number): ResponseHeader;
  /** Counts the answers that `port` receives. For a stream or a queue, each replaces the previous one. */
  readonly memory: Account;
}

/**
 * A method throws an `EtcdError` or a `KvdError`. Response streams are pull-based. `requests` ends when the caller has
 * sent its last one, which a JSON caller does at once, or when the call ends. The stream lives until the method returns
 * or `call.signal` aborts.
 */
type Handler<Signature> = Signature extends {
  request: infer Request;
  response: infer Response;
  streams: infer Streams;
}
  ? Streams extends "none"
    ? (request: Request, call: EtcdCall) => Promise<Sparse<Response>>
    : Streams extends "responses"
      ? (request: Request, call: EtcdCall) => AsyncIterable<Sparse<Response>>
      : (requests: AsyncIterable<Request>, call: EtcdCall) => AsyncIterable<Sparse<Response>>
  : never;

/** The methods of an etcd.proto service, such as `Service<"KV">`. */
export type Service<Name extends keyof Signatures> = {
  readonly [Method in keyof Signatures[Name]]: Handler<Signatures[Name][Method]>;
};

/** Methods omitted here return Unimplemented. */
export type Services = { readonly [Name in keyof Signatures]?: Partial<Service<Name>> };
