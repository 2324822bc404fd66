import type { Bytes, ChangeOptions, Fence, PutOptions } from "../options.ts";
import type { Lock } from "./lock.ts";

/** Stores the leader's value under its key. */
export type Proclaim = (value: Bytes, options: PutOptions) => Promise<unknown>;

/** Leadership won in an election: a lock whose value identifies the leader. */
export class Leadership {
  readonly name: Bytes;
  readonly key: Uint8Array;
  /** Greater than the token of every earlier leader. */
  readonly token: number;
  readonly leaseId: number;
  readonly #lock: Lock;
  readonly #put: Proclaim;

  constructor(lock: Lock, put: Proclaim) {
    this.name = lock.name;
    this.key = lock.key;
    this.token = lock.token;
    this.leaseId = lock.leaseId;
    this.#lock = lock;
    this.#put = put;
  }

  /** Aborted with a KvdError once the leadership is lost; never after `resign`. */
  get lost(): AbortSignal {
    return this.#lock.lost;
  }

  /** Whether leadership is currently guaranteed, according to the local clock. */
  get isHeld(): boolean {
    return this.#lock.isHeld;
  }

  /** How long leadership is guaranteed without contacting the cluster, in ms; 0 once it is lost. */
  get heldForMs(): number {
    return this.#lock.heldForMs;
  }

  /** Makes a write conditional on this leadership. */
  get fence(): Fence {
    return this.#lock.fence;
  }

  /** Publishes a new value to observers. Rejects with `fenced` if the leadership was lost. */
  async proclaim(value: Bytes, options: ChangeOptions = {}): Promise<void> {
    await this.#put(value, { ...options, leaseId: this.leaseId, fence: this.fence });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#lock[Symbol.asyncDispose]();
  }

  /** Gives up leadership. Behaves like `Lock.release`. */
  resign(): Promise<void> {
    return this.#lock.release();
  }
}
