import type { GrpcClient } from "../../src/system/etcd-protocol/grpc-client.ts";
import type { Contender } from "../recovery/contender.ts";
import { batchesOf, FILLER, inLanes, TTL_SECONDS, times } from "./driver.ts";
import { etcdDriver, putsOf, rangeOf, TXN_PUTS } from "./etcd-driver.ts";

const TXN_BYTES = 128 * 1024;
const LANES = 8;
/** Far from the IDs that kvd assigns. */
const FIRST_LEASE = 1_000_000_000;

export interface Shape {
  readonly keys: number;
  readonly valueBytes: number;
  /** How often each key is written again. */
  readonly updates: number;
}

export interface State extends Pick<Shape, "keys" | "valueBytes"> {
  readonly revision?: number;
}

/** The present has one key more than the past, and longer values. So a read of the wrong state has the wrong amount. */
export interface Data {
  readonly prefix: string;
  readonly past: Required<State>;
  readonly present: State;
}

export const keyAt = (prefix: string, index: number): string => `${prefix}${`${index}`.padStart(8, "0")}`;
export const keysOf = (prefix: string, count: number): string[] => times(count, (at) => keyAt(prefix, at));

/** Prepares the data of the cases and checks their effects, through the etcd API of either system. */
export class Store {
  readonly contender: Contender;
  readonly reader: ReturnType<typeof etcdDriver>;
  readonly #client: GrpcClient;
  readonly #made = new Map<string, Promise<unknown>>();
  #serial = 0;

  constructor(contender: Contender) {
    this.contender = contender;
    this.#client = contender.connect(0);
    this.reader = etcdDriver(this.#client);
  }

  newPrefix(): string {
    return `p${this.#serial++}/`;
  }

  /** Shares what `make` prepares among all who ask for this name. */
  once<Made>(name: string, make: () => Promise<Made>): Promise<Made> {
    if (!this.#made.has(name)) this.#made.set(name, make());
    return this.#made.get(name) as Promise<Made>;
  }

  async revision(): Promise<number> {
    return (await this.#client.call("KV.Range", rangeOf("probe"))).header?.revision ?? 0;
  }

  /** Sends each transaction `repeats` times. */
  write(keys: readonly string[], valueBytes: number, { repeats = 1, lease = 0 } = {}): Promise<void> {
    const requests = batchesOf(keys, Math.min(TXN_PUTS, Math.ceil(TXN_BYTES / valueBytes))).map((batch) => ({
      success: putsOf(batch, FILLER.repeat(valueBytes), BigInt(lease)),
    }));
    return inLanes(times(repeats, () => requests).flat(), LANES, (txn) => this.#client.call("KV.Txn", txn));
  }

  sharedData(shape: Shape): Promise<Data> {
    return this.once(JSON.stringify(shape), () => this.newData(shape));
  }

  async newData({ keys, valueBytes, updates }: Shape): Promise<Data> {
    const prefix = this.newPrefix();
    await this.write(keysOf(prefix, keys), valueBytes);
    const past = { keys, valueBytes, revision: await this.revision() };
    await this.write(keysOf(prefix, keys + 1), valueBytes + 1, { repeats: updates });
    return { prefix, past, present: { keys: keys + 1, valueBytes: valueBytes + 1 } };
  }

  async newLease(): Promise<number> {
    const lease = FIRST_LEASE + this.#serial++;
    await this.#client.call("Lease.LeaseGrant", { ID: BigInt(lease), TTL: TTL_SECONDS });
    return lease;
  }

  /** Grants leases until there are at least this many. Returns their number. */
  async fillLeases(count: number): Promise<number> {
    const existing = await this.reader.leases();
    await inLanes(times(Math.max(0, count - existing), Number), LANES * LANES, () => this.reader.grant());
    // etcd lists only the leases that a member has applied. A linearizable read makes the leader catch up.
    const leader = etcdDriver(this.contender.connect(await this.contender.cluster.leader()));
    await leader.count("probe").finally(() => leader.close());
    return Math.max(count, existing);
  }
}
