import { bytesOf } from "../../../src/client/arguments/key-bytes.ts";
import type { GrpcClient, GrpcStream } from "../../../src/system/etcd-protocol/grpc-client.ts";
import type {
  WatchCreateRequest,
  WatchResponse,
} from "../../../src/system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../src/system/etcd-protocol/schema.ts";

export const textOf = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes);

/** The keys that start with `NAME/`. */
export const under = (name: string) => ({ key: bytesOf(`${name}/`), rangeEnd: bytesOf(`${name}0`) });

/** Each event as `PUT key=value` or `DELETE key`, followed by the previous value if it has one. */
export function eventTexts({ events = [] }: Sparse<WatchResponse>): string[] {
  return events.map(({ type = "PUT", kv, prevKv }) => {
    const value = type === "PUT" ? `=${textOf(kv?.value)}` : "";
    return `${type} ${textOf(kv?.key)}${value}${prevKv ? ` was ${textOf(prevKv.value)}` : ""}`;
  });
}

/** A call of Watch whose responses a test reads one by one. */
export class Watcher {
  readonly stream: GrpcStream<"Watch.Watch">;
  readonly #responses: AsyncIterator<WatchResponse>;

  constructor(etcd: GrpcClient, metadata = {}) {
    this.stream = etcd.stream("Watch.Watch", { metadata });
    this.#responses = this.stream[Symbol.asyncIterator]();
  }

  async next(): Promise<WatchResponse> {
    const result = await this.#responses.next();
    if (result.done === true) throw new Error("the stream has ended");
    return result.value;
  }

  create(createRequest: Sparse<WatchCreateRequest>): Promise<WatchResponse> {
    this.stream.send({ createRequest });
    return this.next();
  }

  /** Asks for progress. Returns the responses before the answer, their events by watch id, and the answer's revision. */
  async drain(): Promise<{ responses: WatchResponse[]; events: Record<number, string[]>; revision: number }> {
    this.stream.send({ progressRequest: {} });
    const responses: WatchResponse[] = [];
    const events: Record<number, string[]> = {};
    for (;;) {
      const response = await this.next();
      if (response.watchId === -1n) return { responses, events, revision: response.header?.revision ?? 0 };
      responses.push(response);
      events[Number(response.watchId)] = [
        ...(events[Number(response.watchId)] ?? []),
        ...eventTexts(response),
      ];
    }
  }
}
