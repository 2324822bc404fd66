import { Account } from "../../core/admission/account.ts";
import { present } from "../../core/base/assert.ts";
import { failure, KvdError } from "../../core/base/errors.ts";
import { pauseBeforeRetry } from "../../core/calls/pause.ts";
import { STALE } from "../../core/wire/request-messages.ts";
import { isLasting, RANGE_DELETE_MS, REQUEST_MS } from "../../gateway/etcd/server/limits.ts";
import type { EtcdCall } from "../../gateway/etcd/services/service.ts";
import { decode, encode, type MessageName } from "../../system/etcd-protocol/codec.ts";
import { EtcdError, isEtcdError, toEtcdError } from "../../system/etcd-protocol/errors.ts";
import type { MethodName, RequestOf, ResponseOf } from "../../system/etcd-protocol/grpc-client.ts";
import { METHODS } from "../../system/etcd-protocol/messages.generated.ts";
import { onMisuse } from "./api.ts";
import { type ApiCaller, connect, type Terms } from "./connection.ts";
import type { GatewayProcess } from "./simulated-gateway.ts";

const REPEAT_MS = 500;

const SERVICES: readonly string[] = ["KV", "Lease", "Watch", "Lock", "Election"];
/** The methods that a client could call. */
export const ETCD_METHODS = METHODS.filter(({ service }) => SERVICES.includes(service)).map(
  ({ service, name }) => `${service}.${name}`,
);

type Handler = (request: unknown, call: EtcdCall) => Promise<object> | AsyncIterable<object>;

/** Runs a request through the real service, and yields its responses. On a stream, `repeated` follows it now and then. Rejects with a KvdError. */
export async function* responsesOf<Name extends MethodName>(
  caller: ApiCaller,
  name: Name,
  request: RequestOf<Name>,
  terms: Terms & { readonly repeated?: RequestOf<Name> },
): AsyncGenerator<ResponseOf<Name>> {
  const method = present(
    METHODS.find((one) => `${one.service}.${one.name}` === name),
    `${name} is a method`,
  );
  caller.trace.count(`etcd:${name}`);
  const replies = connect(caller, name, terms, async function* (gateway, closed) {
    const services = gateway.services as Record<string, Record<string, Handler>>;
    const handle = present(services[method.service]?.[method.name], `${name} is served`);
    const received = transmitted(method.request, request as object);
    const call = callOf(gateway, caller, closed, isLasting(method));
    async function* requests(): AsyncGenerator<object> {
      yield received;
      while (terms.repeated !== undefined && !closed.aborted) {
        await pauseBeforeRetry(gateway.timers, REPEAT_MS, closed);
        yield transmitted(method.request, terms.repeated as object);
      }
    }
    try {
      const answer = handle(method.streams === "both" ? requests() : received, call);
      for await (const response of answer instanceof Promise ? [answer] : answer)
        yield transmitted(method.response, response);
    } catch (error) {
      if (!(error instanceof EtcdError || error instanceof KvdError)) throw error;
      yield toEtcdError(error);
    }
  });
  for await (const reply of replies) {
    if (reply instanceof EtcdError) throw errorOf(reply);
    yield reply as ResponseOf<Name>;
  }
}

/** The message as its receiver sees it. */
function transmitted(name: MessageName, message: object): object {
  return decode(name, encode(name, message));
}

function callOf(
  { port, memory: shared }: GatewayProcess,
  { host, random }: ApiCaller,
  signal: AbortSignal,
  isLasting: boolean,
): EtcdCall {
  const source = host.name;
  const requester = {
    sender: source,
    connection: signal,
    get isOver() {
      return signal.aborted;
    },
  };
  const memory = new Account(shared, { sender: source, copies: 1 });
  signal.addEventListener("abort", () => memory.close());
  const options = {
    timeoutMs: REQUEST_MS,
    requester,
    rights: undefined,
    source,
    memory: isLasting ? memory.reserve("last") : memory.answers,
  };
  return {
    rights: undefined,
    source,
    port: port.with(options),
    signal,
    options,
    rangeDeleteOptions: { ...options, timeoutMs: RANGE_DELETE_MS },
    serializable: random.isLucky(0.5) ? port.sequential : STALE,
    header: (revision) => ({ clusterId: 1n, memberId: 1n, raftTerm: 1, revision }),
    memory,
  };
}

/** Only a timeout leaves the outcome of a write open. */
function errorOf(error: EtcdError): KvdError {
  if (error.code === "InvalidArgument" || error.code === "PermissionDenied") onMisuse(error.message);
  if (isEtcdError(error, "timeout")) return new KvdError(failure("timeout", "unknown", error.message));
  const code = isEtcdError(error, "leaseNotFound") ? "lease_not_found" : "unavailable";
  return new KvdError(failure(code, "not_applied", error.message));
}
