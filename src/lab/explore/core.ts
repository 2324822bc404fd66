import type { Replica } from "../../core/paxos/replica.ts";

/** The protocol class. Tests pass a faulty copy to verify that the explorer finds the bug. */
export interface OpenCore {
  readonly Replica: new (...parameters: ConstructorParameters<typeof Replica>) => Replica;
}
