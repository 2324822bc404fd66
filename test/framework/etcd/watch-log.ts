import { toEtcdError } from "../../../src/system/etcd-protocol/errors.ts";
import type { GrpcClient, GrpcStream } from "../../../src/system/etcd-protocol/grpc-client.ts";
import type { WatchCreateRequest } from "../../../src/system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../src/system/etcd-protocol/schema.ts";

/** A watch that stays silent for this long while an event is due has lost it. */
const PATIENCE_MS = 60_000;

/** Records what one watch reports. How a server groups the events into replies is left out. */
export class WatchLog {
  isOver = false;
  readonly #stream: GrpcStream<"Watch.Watch">;
  readonly #entries: object[] = [];
  /** The revision of the last event; 0 once the watch is created. */
  #revision = -1;
  #wake = (): void => {};

  constructor(client: GrpcClient, createRequest: Sparse<WatchCreateRequest>) {
    this.#stream = client.stream("Watch.Watch");
    this.#stream.send({ createRequest });
    void this.#record();
  }

  /** Waits for an event at `revision`, or with 0 for the watch's creation. */
  async reach(revision: number): Promise<void> {
    const timer = setTimeout(() => this.close(), PATIENCE_MS);
    while (!this.isOver && this.#revision < revision) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    clearTimeout(timer);
  }

  /** What was reported since the last call. */
  take(): object[] {
    return this.#entries.splice(0);
  }

  close(): void {
    this.#stream.cancel();
  }

  async #record(): Promise<void> {
    try {
      for await (const { created, canceled, compactRevision, events } of this.#stream) {
        if (created || canceled) this.#entries.push({ created, canceled, compactRevision });
        this.#entries.push(...events);
        this.#revision = Math.max(this.#revision, events.at(-1)?.kv?.modRevision ?? 0);
        if (canceled) break;
        this.#wake();
      }
    } catch (error) {
      this.#entries.push({ error: toEtcdError(error).message });
    }
    this.isOver = true;
    this.#wake();
  }
}
