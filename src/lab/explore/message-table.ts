import { present } from "../../core/base/assert.ts";
import type { NodeId } from "../../core/base/ids.ts";
import type { Message } from "../../core/paxos/messages.ts";
import { describeGraph } from "./object-graph.ts";

/** One message. Once sent, it may arrive any number of times, at any time, or never. */
export interface Sent {
  readonly id: number;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Message;
}

/** Interns messages as integer ids, and stores a copy of each as if decoded from the wire. */
export class MessageTable {
  readonly #ids = new Map<string, number>();
  readonly #all: Sent[] = [];
  readonly #copies = new Map<string, unknown>();

  get size(): number {
    return this.#all.length;
  }

  idOf(from: NodeId, to: NodeId, message: Message): number {
    return this.#ids.getOrInsertComputed(`${from}>${to} ${describeGraph(message)}`, () => {
      const id = this.#all.length;
      this.#all.push({ id, from, to, message: this.#copy(message) as Message });
      return id;
    });
  }

  at(id: number): Sent {
    return present(this.#all[id], `message ${id} was sent`);
  }

  /**
   * Copies a message. Equal values become one object: otherwise a replica's state would also depend on which
   * messages share a value.
   */
  #copy(original: unknown): unknown {
    if (typeof original !== "object" || original === null) return original;
    if (Array.isArray(original)) return original.map((item) => this.#copy(item));
    if (original instanceof Uint8Array) return original.slice();
    const copy = () =>
      Object.fromEntries(Object.entries(original).map(([name, value]) => [name, this.#copy(value)]));
    return "bytes" in original ? this.#copies.getOrInsertComputed(describeGraph(original), copy) : copy();
  }
}
