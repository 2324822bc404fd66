import { assert } from "../base/assert.ts";
import { Heap } from "../kv/heap.ts";
import { Fifo } from "../transport/fifo.ts";

/** The key of the highest-priority child. */
export const FIRST = Symbol("first");
/** After that child has received this much, a sibling gets one turn. Otherwise long lists would starve new ones. */
const PRIORITY_COST_MAX = 16 * 2 ** 20;

/**
 * The scheduler for all of kvd's queues: round-robin, weighted by cost. Shares form a tree, such as the whole queue, its
 * senders, their connections, and the lines of each. Only lines hold items, first in, first out. The children of a share
 * get equal parts of its service, by weighted fair queueing: the next item comes from the child that would finish first
 * if all were served at once.
 */
export class Share<Item extends { readonly cost: number }> {
  readonly parent: Share<Item> | undefined;
  readonly children = new Map<unknown, Share<Item>>();
  readonly items = new Fifo<Item>();
  /** Total cost of the queued items in this subtree. */
  waitingCost = 0;
  /** Number of queued or running items in this subtree. */
  open = 0;
  /** Running urgent items that bypassed the queue. They do not count as open. */
  skipping = 0;
  /** The number of a sender's open items that bypassed the queue as light jobs. */
  light = 0;
  /** Whether this share has priority over its siblings. */
  readonly #isFirst: boolean;
  /** Children with queued items. */
  readonly #backlogged = new Heap<Share<Item>>((left, right) => left.#finish < right.#finish);
  #isBacklogged = false;
  /** The service that the first child has received since a sibling had a turn. */
  #priorityCost = 0;
  /** The service that a continuously backlogged child would have received. */
  #virtualTime = 0;
  /** Service received so far and after the next item, in the parent's virtual time. */
  #served = 0;
  #finish = 0;

  constructor(parent?: Share<Item>, isFirst = false) {
    this.parent = parent;
    this.#isFirst = isFirst;
  }

  child(key: unknown): Share<Item> {
    const known = this.children.get(key);
    if (known !== undefined) return known;
    const child = new Share(this, key === FIRST);
    this.children.set(key, child);
    return child;
  }

  /** Adds to `open` and `waitingCost` of this share and its ancestors. */
  count(open: number, waitingCost: number): void {
    this.open += open;
    this.waitingCost += waitingCost;
    assert(this.open >= 0 && this.waitingCost >= 0, "only what was counted is taken away");
    this.parent?.count(open, waitingCost);
  }

  push(item: Item): void {
    this.items.push(item);
    this.#join();
  }

  /** Dequeues and charges the next item. Returns undefined if the next queue has become empty. */
  shift(): Item | undefined {
    const child = this.#nextChild();
    if (child === undefined) return this.items.shift();
    const item = child.shift();
    const cost = item?.cost ?? 0;
    child.#served += cost;
    this.#priorityCost = child.#isFirst ? this.#priorityCost + cost : 0;
    // Siblings earn no credit for priority work. Otherwise a new share would have to wait until they had spent it.
    if (!child.#isFirst) this.#virtualTime += cost / (this.#backlogged.size + 1);
    child.#isBacklogged = false;
    if (child.items.length + child.#backlogged.size > 0) this.#schedule(child);
    return item;
  }

  /** Charges a cost that became known only after the item was served. */
  charge(cost: number): void {
    const { parent } = this;
    if (parent === undefined) return;
    this.#served += cost;
    if (this.#isFirst) parent.#priorityCost += cost;
    else parent.#virtualTime += cost / (parent.#backlogged.size + (this.#isBacklogged ? 0 : 1));
    parent.charge(cost);
  }

  /** Upper bound on the queued cost that the whole tree serves while this share receives `cost`. */
  costUntil(cost: number): number {
    const { parent } = this;
    if (parent === undefined) return cost;
    const sharers = this.#isFirst ? 1 : parent.#backlogged.size + (this.#isBacklogged ? 0 : 1);
    return parent.costUntil(Math.min(parent.waitingCost, cost * sharers));
  }

  /** Yields the items of each non-empty queue in this subtree. */
  *lines(): Iterable<Fifo<Item>> {
    if (this.items.length > 0) yield this.items;
    for (const child of this.children.values()) yield* child.lines();
  }

  /** Removes descendants that have no open or skipping items. */
  prune(): void {
    if (this.waitingCost === 0) while (this.#backlogged.size > 0) this.shift();
    for (const [key, child] of this.children) {
      child.prune();
      if (child.open + child.skipping + child.children.size === 0) this.children.delete(key);
    }
  }

  #nextChild(): Share<Item> | undefined {
    const child = this.#backlogged.pop();
    if (child === undefined || !child.#isFirst || this.#priorityCost < PRIORITY_COST_MAX) return child;
    const sibling = this.#backlogged.pop();
    if (sibling !== undefined) this.#backlogged.push(child);
    return sibling ?? child;
  }

  #join(): void {
    const { parent } = this;
    if (parent === undefined || this.#isBacklogged) return;
    // Idle time earns no credit.
    this.#served = Math.max(this.#served, parent.#virtualTime);
    parent.#schedule(this);
    parent.#join();
  }

  #schedule(child: Share<Item>): void {
    child.#isBacklogged = true;
    child.#finish = child.#isFirst ? Number.NEGATIVE_INFINITY : child.#served + child.#nextCost();
    this.#backlogged.push(child);
  }

  #nextCost(): number {
    const { first } = this.#backlogged;
    return first === undefined ? (this.items.peek()?.cost ?? 0) : first.#nextCost();
  }
}
