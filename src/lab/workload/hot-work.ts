import { bytesOf, intervalOf } from "../../client/arguments/key-bytes.ts";
import { present } from "../../core/base/assert.ts";
import { KvdError } from "../../core/base/errors.ts";
import type { Operation } from "../../core/kv/command.ts";
import type { RangeItem } from "../../core/wire/reply-messages.ts";
import type { StoreAnswer, StoreOperation } from "../oracles/history/call-log.ts";
import { CHANGE_KINDS, ChangeDraw, type ChangeKind, type DrawnChange, resultOf } from "./drawn-change.ts";
import type { Program } from "./program.ts";
import { asRefusal, requestWithRetries, TIMEOUT_MS } from "./retries.ts";

/** Requests of every type on the shared keys. */
export class HotWork {
  readonly #program: Program;
  readonly #draw: ChangeDraw;

  constructor(program: Program) {
    this.#program = program;
    const { random, hot } = program.context;
    this.#draw = new ChangeDraw(random, hot, () => program.nextTag());
  }

  async change(worker: string): Promise<void> {
    await this.#ask(worker, this.#draw.draw(this.#kind()));
  }

  /** Issues two concurrent writes. They usually share a slot, where the second sees the effect of the first. */
  async changeTwice(worker: string): Promise<void> {
    const both = this.#draw.drawTogether([this.#kind(), this.#kind()]);
    await Promise.all(both.map((drawn) => this.#ask(worker, drawn)));
  }

  async #ask(worker: string, drawn: DrawnChange): Promise<void> {
    const program = this.#program;
    const { calls, count } = program.context;
    const { operation } = drawn;
    const call = calls.invoke(worker, operation);
    const insisted = await requestWithRetries(program, async (client, options) => {
      const reply = await program.call(drawn.ask(client, options));
      if (client === program.client) program.context.snapshots.onAnswer(program.name, reply.revision);
      return resultOf(operation, reply);
    });
    switch (insisted.kind) {
      case "answered": {
        const { answer: result } = insisted;
        calls.finish(call, { kind: "result", result }, result.revision);
        count(`operation:${nameOf(operation)}`);
        program.context.hot.onResult(operation, result);
        return;
      }
      case "refused": {
        const { code, conflict } = insisted.failure;
        count(`refusal:${code}`);
        if (code === "condition_failed") calls.finish(call, { kind: "conflict", conflict }, undefined);
        else calls.drop(call);
        return;
      }
      case "unknown":
        // The request remains unanswered.
        count("operation:unknown");
    }
  }

  async read(worker: string): Promise<void> {
    const { client, context } = this.#program;
    const { random } = context;
    const options = { timeoutMs: TIMEOUT_MS };
    switch (random.below(7)) {
      case 0:
        return this.#range(worker);
      case 1:
        return this.#sequential();
      case 2:
        return this.#await(client.leases(options));
      case 3:
        return this.#await(random.isLucky(0.5) ? client.principals(options) : client.floor(options));
      default:
        return this.#get(worker);
    }
  }

  /** Rereads all of these keys. The reads must succeed. */
  async readAll(worker: string, timeoutMs: number): Promise<void> {
    await this.#range(worker, timeoutMs);
  }

  async #get(worker: string): Promise<void> {
    const { hot } = this.#program.context;
    const key = this.#draw.key();
    await this.#told(worker, { kind: "get", key: bytesOf(key) }, async () => {
      const { record, revision } = await this.#program.client.get(key, { timeoutMs: TIMEOUT_MS });
      if (record !== undefined) hot.learn(key, record);
      return { revision, answer: { kind: "record", record } };
    });
  }

  async #range(worker: string, timeoutMs = TIMEOUT_MS): Promise<void> {
    const { prefix } = this.#program.context.hot;
    await this.#told(worker, { kind: "range", ...intervalOf({ prefix }) }, async () => {
      const items: RangeItem[] = [];
      let revision: number | undefined;
      for await (const page of this.#program.client.pages({ prefix, timeoutMs })) {
        items.push(...page.items);
        revision ??= page.revision;
      }
      return { revision: present(revision, "a range has a first page"), answer: { kind: "range", items } };
    });
  }

  /** A sequential read. The response is verified on receipt. */
  async #sequential(): Promise<void> {
    const options = { consistency: "sequential", timeoutMs: TIMEOUT_MS } as const;
    const { revision } = await this.#program.call(this.#program.client.get(this.#draw.key(), options));
    this.#program.context.snapshots.onAnswer(this.#program.name, revision);
  }

  async #await(answer: Promise<unknown>): Promise<void> {
    await this.#program.call(answer);
  }

  async #told(
    worker: string,
    operation: StoreOperation,
    read: () => Promise<{ readonly revision: number; readonly answer: StoreAnswer }>,
  ): Promise<void> {
    const { calls } = this.#program.context;
    const call = calls.invoke(worker, operation);
    try {
      const { revision, answer } = await this.#program.call(read());
      calls.finish(call, answer, revision);
    } catch (thrown) {
      if (thrown instanceof KvdError) calls.drop(call);
      throw asRefusal(thrown);
    }
  }

  #kind(): ChangeKind {
    const { random, workload } = this.#program.context;
    let at = random.fraction() * CHANGE_KINDS.reduce((sum, kind) => sum + workload.mix[kind], 0);
    return (
      CHANGE_KINDS.find((one) => {
        at -= workload.mix[one];
        return at < 0;
      }) ?? "put"
    );
  }
}

/** The name in the report, which distinguishes conditional from unconditional writes. */
function nameOf(operation: Operation): string {
  switch (operation.kind) {
    case "put":
    case "delete":
      return operation.condition === undefined ? operation.kind : `${operation.kind}-if`;
    case "modify":
      return operation.change.kind;
    default:
      return operation.kind;
  }
}
