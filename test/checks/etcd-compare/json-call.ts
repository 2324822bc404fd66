import { present } from "../../../src/core/base/assert.ts";
import { decode, encode, type Fields } from "../../../src/system/etcd-protocol/codec.ts";
import { EtcdError, GRPC_CODES } from "../../../src/system/etcd-protocol/errors.ts";
import type { MethodName } from "../../../src/system/etcd-protocol/grpc-client.ts";
import { fromJson, toJson } from "../../../src/system/etcd-protocol/json-codec.ts";
import { METHODS } from "../../../src/system/etcd-protocol/messages.generated.ts";

export interface JsonCall {
  /** `HOST:PORT`. */
  readonly endpoint: string;
  readonly token: string | undefined;
  /** Whether integers are bare numbers, as Python writes them, and not text. */
  readonly isBare: boolean;
  readonly timeoutMs: number;
}

/** Calls a method at the JSON gateway, and returns what the gRPC client would. Rejects with an `EtcdError`. */
export async function callAsJson(name: MethodName, request: object, call: JsonCall): Promise<object> {
  const method = present(
    METHODS.find((one) => `${one.service}.${one.name}` === name),
    "every method has an entry in the table",
  );
  const whole = decode(method.request, encode(method.request, request as Fields)) as unknown as Fields;
  const text = JSON.stringify(toJson(method.request, whole));
  const response = await fetch(`http://${call.endpoint}/v3${method.jsonPaths[0]}`, {
    method: "POST",
    body: call.isBare ? text.replaceAll(/"(-?\d+)"/g, "$1") : text,
    headers: call.token === undefined ? {} : { authorization: call.token },
    signal: AbortSignal.timeout(call.timeoutMs),
  });
  const json = (await response.json()) as Fields;
  if (!response.ok) throw new EtcdError(GRPC_CODES[Number(json["code"])] ?? "Unknown", `${json["message"]}`);
  return fromJson(
    method.response,
    method.streams === "none" ? json : json["result"],
    Number.POSITIVE_INFINITY,
  );
}
