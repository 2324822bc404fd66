import type { ClientSystem } from "../../client/calls/links.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import type { Address } from "../../core/base/seams.ts";
import type { Reply } from "../../core/wire/reply-messages.ts";
import type { Request } from "../../core/wire/request-messages.ts";
import { type NodeCall, NodeClient } from "../node-client.ts";
import type { ClientListener, SentRequest } from "../oracles/client-tap.ts";
import type { SeededRandom } from "../world/seeded-random.ts";

/** The number of completed writes retained. The oldest are evicted first. */
const REMEMBERED_MAX = 500;
const TIMEOUT_MS = 1000;

/**
 * Replays old writes byte for byte, simulating delayed network duplicates. None may execute again, regardless of the
 * response. `listener` sees every request and reply first, and verifies this.
 */
export class RepeatedChanges implements ClientListener {
  readonly #listener: ClientListener;
  readonly #answered: Uint8Array[] = [];
  #next = 0;

  constructor(listener: ClientListener) {
    this.#listener = listener;
  }

  /** The most recently answered write. */
  get last(): Uint8Array | undefined {
    return this.#answered[(this.#next - 1) % REMEMBERED_MAX];
  }

  onRequest(request: Request, principal?: string): SentRequest {
    return this.#listener.onRequest(request, principal);
  }

  onReply(asked: SentRequest, reply: Reply): void {
    this.#listener.onReply(asked, reply);
    const { request } = asked;
    const { body } = reply;
    if (request.kind !== "mutate" || body.kind !== "result") return;
    this.#answered[this.#next % REMEMBERED_MAX] = request.command;
    this.#next += 1;
  }

  /** Resends one such write to any member. Resolves on a response or a timeout. */
  send(
    random: SeededRandom,
    members: readonly Address[],
    deps: ClientSystem,
    group = ROOT_GROUP,
  ): Promise<void> {
    if (this.#answered.length === 0) return Promise.resolve();
    const command = random.pick(this.#answered);
    const client = new NodeClient(random.pick(members), deps);
    const request: NodeCall["request"] = (id, timeoutMs) => ({
      kind: "mutate",
      id,
      timeoutMs,
      command,
      forwarded: false,
    });
    return new Promise<void>((resolve) => {
      const end = (): void => {
        client.close();
        resolve();
      };
      client.start({ request, timeoutMs: TIMEOUT_MS, changes: true, group }, end, end);
    });
  }
}
