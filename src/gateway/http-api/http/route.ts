import type { IncomingHttpHeaders } from "node:http";
import type { Client } from "../../../client/client.ts";
import type { FencedOptions, ReadLevel, ReadOptions, RequestOptions } from "../../../client/options.ts";
import type { Account } from "../../../core/admission/account.ts";
import type { Bounds } from "../../../core/base/bounds.ts";
import type { Clock, Timers } from "../../../core/base/seams.ts";
import type { KeyAccess } from "../../../core/kv/access/key-access.ts";
import type { Rights } from "../../../core/kv/access/rights.ts";
import type { Body } from "./body.ts";
import type { Parameter, Parameters } from "./parameters.ts";

export type Method = "GET" | "HEAD" | "PUT" | "PATCH" | "POST" | "DELETE" | "OPTIONS";

/** A JSON Schema (2020-12 dialect), as used by OpenAPI 3.1. */
export type Schema = Readonly<Record<string, unknown>>;

/** A body, by media type. */
export interface Content {
  readonly describe: string;
  readonly content: Readonly<Record<string, Schema>>;
}

/** A route's OpenAPI documentation, excluding its parameters. */
export interface RouteDocument {
  readonly tag: string;
  readonly summary: string;
  readonly body?: Content;
  /** The responses by status. The errors common to all routes are added to them. */
  readonly replies: Readonly<Record<number, Content>>;
  /** Request headers that the route uses. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Set on a write that refuses `Idempotency-Key`. */
  readonly refusesIdempotencyKey?: true;
  /** The name of `*` in the path; `key` by default. */
  readonly remainder?: string;
  /** Describes each variable part of the path: `*`, or the name after a colon. */
  readonly path?: Readonly<Record<string, string>>;
}

/** A handler for one method and path. */
export interface Route {
  readonly method: Method | "GET, HEAD";
  /** `*` is the rest of the path, `:name` one segment of it. */
  readonly path: string;
  /**
   * `none` needs no principal. `optional` needs none either, but tells more to one.
   * `status` exposes no keys or values and must work in an outage, so it accepts every
   * principal that this node knows, as a status request over UDP does.
   */
  readonly access: "none" | "optional" | "status" | "read" | "write";
  readonly parameters: readonly Parameter[];
  /** Absent if the route takes no body. */
  readonly bodyBytesMax?: number;
  /** Whether the route checks `Kvd-Fence`. All others refuse the header. */
  readonly fence?: true;
  readonly document: RouteDocument;
  /** The route for this path's `/history` suffix. The router supports `*` only at the end of a path. */
  readonly history?: Route;
  /** Parses the request without side effects. Throws an HttpError if it is invalid. */
  readonly plan: (input: Input) => Plan | Promise<Plan>;
}

/** A request with its body read and its parameters parsed. */
export interface Input {
  readonly method: Method;
  readonly query: Parameters;
  readonly headers: IncomingHttpHeaders;
  /** The path text matched by `*`, still percent-encoded. */
  readonly remainder: string;
  /** The text for each `:name` in the path. */
  readonly segments: Readonly<Record<string, string>>;
  readonly body: Body;
  /** The reference time for ages such as `10m`. */
  readonly now: Date;
}

/** A request's execution plan, which is authorized before it runs. */
export interface Plan {
  readonly touches: readonly KeyAccess[];
  /** Whether the condition came from a header. If it does not hold, the status is 412. */
  readonly conditional?: boolean;
  readonly act: (context: Context) => Promise<Answer>;
}

/** The context in which a plan is executed. */
export interface Context {
  readonly client: Client;
  /** Undefined if authentication is disabled. */
  readonly rights: Rights | undefined;
  /** Whether an `optional` route was called without a credential, although the node requires one elsewhere. */
  readonly isStranger: boolean;
  /** The IP address of the caller. */
  readonly source: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly bounds: Bounds;
  /** Counts the answers that `client` receives. */
  readonly memory: Account;
  /** The timeout, and the signal `gone`. */
  readonly timing: () => RequestOptions;
  /** Common write options: the timeout, the request ID from Idempotency-Key, and the fence from Kvd-Fence. */
  readonly change: FencedOptions;
  /** Common read options, including the consistency level. */
  readonly read: (byDefault: ReadLevel) => ReadOptions;
  /** Like `read`, for one request. That needs no signal, because the stream to the node drops it if the client disconnects. */
  readonly readKey: () => ReadOptions;
  /** Fires when the response is sent or the client disconnects. */
  readonly gone: () => AbortSignal;
  /** Begins long-running work. Throws a 503 if the gateway has no memory for it. */
  readonly lasting: () => Lasting;
}

export interface Lasting {
  /** For work that is done with an answer whenever it asks for another. */
  readonly client: Client;
  /** Like `gone`, but also fires when the gateway stops or the principal is revoked. */
  readonly signal: AbortSignal;
}

export type AnswerBody =
  | { readonly kind: "none" }
  | { readonly kind: "json"; readonly value: object }
  | { readonly kind: "bytes"; readonly type: string; readonly bytes: Uint8Array }
  | { readonly kind: "text"; readonly text: string }
  /** Streamed with backpressure. */
  | { readonly kind: "stream"; readonly type: string; readonly chunks: AsyncIterable<string | Uint8Array> };

export interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: AnswerBody;
}
