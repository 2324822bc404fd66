import type { Client } from "../../../client/client.ts";
import { hasPrefix } from "../../../core/kv/shards/shard.ts";
import type { Run } from "../program/command.ts";
import { ownPrefix, withClient } from "../session/session.ts";
import type { WordSource } from "./completer.ts";

/** Timeout for cluster queries from the prompt or completion. */
const LOOK_MS = 250;
/** The first request includes connection setup. */
const FIRST_LOOK_MS = 1_000;
const COMPLETED_KEYS_MAX = 50;

/** The last known state of the connection. */
export type ConnectionState =
  | { readonly kind: "unconnected" }
  | { readonly kind: "connected"; readonly node: string; readonly revision: number };

/** The prompt's own queries, sent through the session's clients. They never reject. */
export class Connection implements WordSource {
  readonly #run: Run;
  #state: ConnectionState = { kind: "unconnected" };

  /** `run` has no arguments; its environment supplies the endpoints. */
  constructor(run: Run) {
    this.#run = run;
  }

  get state(): ConnectionState {
    return this.#state;
  }

  /** Checks which node responds, and reads the store's revision. */
  async look(): Promise<ConnectionState> {
    const timeoutMs = this.#state.kind === "connected" ? LOOK_MS : FIRST_LOOK_MS;
    try {
      this.#state = await withClient(this.#run, async (client) => {
        const prefix = await ownPrefix(this.#run, client, { timeoutMs });
        const one = { prefix, limit: 1, keysOnly: true, consistency: "sequential", timeoutMs } as const;
        const { revision, servedBy } = await client.range(one);
        return { kind: "connected", node: nodeText(client, servedBy), revision };
      });
    } catch {
      this.#state = { kind: "unconnected" };
    }
    return this.#state;
  }

  async keys(typed: Uint8Array): Promise<readonly Uint8Array[]> {
    try {
      return await withClient(this.#run, async (client) => {
        const options = { limit: COMPLETED_KEYS_MAX, keysOnly: true, consistency: "sequential" } as const;
        const own = await ownPrefix(this.#run, client, { timeoutMs: LOOK_MS });
        const prefix = hasPrefix(own, typed) ? own : typed;
        const { items } = await client.range({ prefix, ...options, timeoutMs: LOOK_MS });
        return items.map(({ key }) => key);
      });
    } catch {
      return [];
    }
  }

  async nodes(): Promise<readonly string[]> {
    try {
      return await withClient(this.#run, async (client) => {
        await client.ping(undefined, { timeoutMs: LOOK_MS });
        return client.members.map(({ name }) => name);
      });
    } catch {
      return [];
    }
  }
}

/** `n1:7400` */
function nodeText(client: Client, name: string): string {
  const member = client.members.find((one) => one.name === name);
  return member === undefined ? name : `${name}:${member.port}`;
}

export function promptText(state: ConnectionState, isInTxn: boolean): string {
  if (isInTxn) return "(txn)> ";
  return state.kind === "connected" ? `kvd ${state.node} rev ${state.revision}> ` : "not connected> ";
}
