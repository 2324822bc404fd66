import type { Client } from "../../client/client.ts";
import type { ChangeOptions } from "../../client/options.ts";
import type { OpenOperation, Outcome } from "../oracles/history/history.ts";
import type { Program } from "./program.ts";
import { asRefusal, requestWithRetries } from "./retries.ts";
import { encodeTagged, largeTag } from "./stored-value.ts";

const DELETE_CHANCE = 0.2;

/** Issues one application's puts and deletes, and records their outcomes. */
export class Writes {
  readonly #program: Program;

  constructor(program: Program) {
    this.#program = program;
  }

  async write(worker: string, key: string): Promise<void> {
    const { random, workload } = this.#program.context;
    const isDelete = random.isLucky(DELETE_CHANCE);
    const isLarge = random.isLucky(workload.largeChance);
    if (isLarge && !isDelete) this.#program.context.count("situation:large-value");
    const tag = isDelete ? "" : this.#program.nextTag();
    const open = this.#program.invoke(
      worker,
      key,
      isDelete ? { kind: "delete" } : { kind: "put", tag: isLarge ? largeTag(tag) : tag },
    );
    const insisted = await requestWithRetries(this.#program, (client, options) =>
      this.#change(client, open, options),
    );
    if (insisted.kind === "answered") this.#program.finish(open, insisted.answer);
    else if (insisted.kind === "unknown") this.#program.finish(open, insisted);
    else this.#program.finish(open, { kind: "not-applied", code: insisted.failure.code });
  }

  /** A put without retries. Throws if it is rejected. */
  async put(worker: string, key: string, timeoutMs: number, client = this.#program.client): Promise<void> {
    const open = this.#program.invoke(worker, key, { kind: "put", tag: this.#program.nextTag() });
    try {
      this.#program.finish(open, await this.#change(client, open, { timeoutMs }));
    } catch (thrown) {
      const { outcome, code } = asRefusal(thrown).failure;
      this.#program.finish(open, outcome === "unknown" ? { kind: "unknown" } : { kind: "not-applied", code });
      throw thrown;
    }
  }

  async #change(client: Client, open: OpenOperation, options: ChangeOptions): Promise<Outcome> {
    const program = this.#program;
    const { key, action } = open;
    let outcome: Extract<Outcome, { readonly revision: number }>;
    if (action.kind === "put") {
      const { version, createRevision, revision } = await program.call(
        client.put(key, encodeTagged(action.tag), options),
      );
      outcome = { kind: "put", version, createRevision, revision };
    } else {
      const { deleted, revision } = await program.call(client.delete(key, options));
      outcome = { kind: "deleted", deleted, revision };
    }
    // A response to another client does not advance this client's session.
    if (client === program.client) program.context.snapshots.onAnswer(program.name, outcome.revision);
    return outcome;
  }
}
