import { costOf, isUrgent } from "../../core/admission/cost.ts";
import { FairQueue, type JobHandler } from "../../core/admission/fair-queue.ts";
import type { Failure } from "../../core/base/errors.ts";
import { type GroupId, ROOT_GROUP } from "../../core/base/ids.ts";
import type { Clock } from "../../core/base/seams.ts";
import type { Request } from "../../core/wire/request-messages.ts";
import type { Attempt, Call } from "./call.ts";

/**
 * Calls queued behind in-flight ones. This applies backpressure to senders and keeps the links free for urgent traffic.
 * Each group has its own queue, so a group without a quorum does not block the others. So do its reads with a minimum
 * revision, which may be waiting for one of this client's writes.
 */
export class Backlog {
  readonly calls = new Set<Call>();
  readonly #clock: Clock;
  readonly #handler: JobHandler<Attempt>;
  readonly #queues = new Map<number, FairQueue<Attempt>>();

  constructor(clock: Clock, handler: JobHandler<Call>) {
    this.#clock = clock;
    this.#handler = {
      start: ({ call }) => {
        this.calls.delete(call);
        handler.start(call);
      },
      refuse: ({ call }, reason) => handler.refuse(call, reason),
    };
  }

  /** Decides whether the request is sent immediately, queued or rejected. */
  enter(call: Call, request: Request, nowMs: number): "now" | "later" | Failure {
    if (call.ticket !== undefined) return "now";
    const { group, options } = call;
    const { operation, giveUpMs: deadlineMs } = options;
    const cost = costOf(request, operation);
    if (cost === undefined) return "now";
    const bytes = request.kind === "mutate" ? request.command.length : 0;
    const job = { sender: "", connection: undefined, isUrgent: isUrgent(operation), cost, bytes, deadlineMs };
    const queue = this.#queueOf(
      group,
      "consistency" in request && request.consistency.minRevision !== undefined,
    );
    const ticket = queue.add({ call, queue, ...job }, nowMs);
    if ("code" in ticket) return ticket;
    call.ticket = ticket;
    if (ticket.state === "started") return "now";
    this.calls.add(call);
    return "later";
  }

  /** Releases the call's ticket, if it has one. `answerBytes` is undefined unless it was served. */
  leave(call: Call, answerBytes?: number): void {
    const { ticket } = call;
    if (ticket === undefined) return;
    call.ticket = undefined;
    if (ticket.state !== "started") this.calls.delete(call);
    ticket.job.queue.end(ticket, answerBytes);
  }

  noteWait(sender: string, waitedMs: number): void {
    this.#queueOf(ROOT_GROUP).noteWait(sender, waitedMs);
  }

  /** Starts the calls that fit into the window now. */
  run(): void {
    if (this.calls.size > 0) for (const queue of this.#queues.values()) queue.run();
  }

  /** While overloaded, calls `onOverload` once per second with the sender that has the most queued work. */
  tick(nowMs: number, onOverload: (sender: string) => void): void {
    for (const queue of this.#queues.values()) {
      const heaviest = queue.tick(nowMs);
      if (heaviest !== undefined) onOverload(heaviest);
    }
    this.run();
  }

  #queueOf(group: GroupId, awaitsRevision = false): FairQueue<Attempt> {
    const key = 2 * group + Number(awaitsRevision);
    const known = this.#queues.get(key);
    if (known !== undefined) return known;
    const queue = new FairQueue(this.#clock, this.#handler);
    this.#queues.set(key, queue);
    return queue;
  }
}
