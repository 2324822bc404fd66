import type { Client } from "../../../client/client.ts";
import type { ClientOptions } from "../../../client/options.ts";
import { openWithAdvice } from "../../../client/socket-client.ts";
import type { Root } from "./root-client.ts";

/** With `root`, a member's keys take the place of an access key. */
export type AccessOptions = ClientOptions & { readonly root?: Root };

export async function openAccess({ root, ...options }: AccessOptions): Promise<Client> {
  if (root === undefined) return openWithAdvice(options);
  // Loaded lazily, because it pulls in the node key parser.
  return (await import("./root-client.ts")).openRootClient(options, root);
}

/**
 * The clients shared by the commands of a session: one for each set of options, opened on first use. The owner
 * closes them.
 */
export class SharedClients {
  readonly #clients = new Map<string, Promise<Client>>();

  async open(options: AccessOptions): Promise<Client> {
    const key = JSON.stringify(options);
    const known = this.#clients.get(key);
    if (known !== undefined) return known;
    const opening = openAccess(options);
    this.#clients.set(key, opening);
    // If opening fails, the next command tries again.
    opening.catch(() => this.#clients.delete(key));
    return opening;
  }

  /** Cancels all pending requests. A later command opens a new client. */
  close(): void {
    for (const opening of this.#clients.values()) {
      opening.then(
        (client) => client.close(),
        () => undefined,
      );
    }
    this.#clients.clear();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
