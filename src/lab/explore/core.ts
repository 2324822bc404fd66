import type { Replica } from "../../core/paxos/replica.ts";

/** The protocol's class. Tests pass a broken copy, to see that the explorer finds the fault. */
export interface OpenCore {
  readonly Replica: new (...parameters: ConstructorParameters<typeof Replica>) => Replica;
}
