import type { RequestId } from "../../core/calls/request-id.ts";
import type { Program } from "./program.ts";
import { asRefusal, TIMEOUT_MS } from "./retries.ts";

/**
 * Two principals whose names have the same CRC-32. Two commands that differ only in these names therefore have the
 * same CRC-32 too.
 */
export const GUESTS = ["plumless", "buckeroo"] as const;
const FORMS = ["same-command", "other-command", "colliding-command", "colliding-own-command"] as const;

/**
 * Lets other principals send puts under the request ids of an application's client: those that it has used, and those
 * that it will use next. Responses are verified on receipt.
 */
export class BorrowedIds {
  readonly #program: Program;
  /** The last borrowed sequence number. Each is borrowed at most once. */
  #sequence = 0;

  constructor(program: Program) {
    this.#program = program;
  }

  /** Sends two consecutive puts with the same id. */
  async borrow(): Promise<void> {
    const { random, count } = this.#program.context;
    const last = this.#program.lastRequestId;
    if (last === undefined) return;
    this.#sequence = Math.max(this.#sequence + 1, last.sequence + random.between(-2, 20));
    const id = { client: last.client, sequence: this.#sequence, deadlineMs: last.deadlineMs };
    const form = random.pick(FORMS);
    const [first, second] = random.isLucky(0.5) ? GUESTS : [GUESTS[1], GUESTS[0]];
    const value = this.#program.nextTag();
    await this.#put(first, id, `${first}/k`, value);
    await this.#put(
      form === "colliding-own-command" ? first : second,
      id,
      `${form === "same-command" ? first : second}/k`,
      form === "other-command" ? this.#program.nextTag() : value,
    );
    count(`situation:borrowed-id-${form}`);
  }

  async #put(principal: string, requestId: RequestId, key: string, value: string): Promise<void> {
    const program = this.#program;
    const options = { requestId, previous: true, timeoutMs: TIMEOUT_MS };
    await program
      .briefly((client) => program.call(client.put(key, value, options), principal), principal)
      .catch(asRefusal);
  }
}
