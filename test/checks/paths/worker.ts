import type { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import type { Address } from "../../../src/core/base/seams.ts";
import { ClosedLoop, type Rate, type Span } from "./closed-loop.ts";
import { MemoryNode } from "./memory-node.ts";
import { sendBulk, TcpCaller, TcpServer } from "./tcp.ts";
import type { Answer, Call } from "./worker-handle.ts";

const KEYS = 10_000;
const VALUE = "v".repeat(256);
const FILL_VALUE_BYTES = 65_536;

let node: MemoryNode | undefined;
let client: Client | undefined;
let loop: ClosedLoop | undefined;
let caller: TcpCaller | undefined;
const tcp = new TcpServer();

/** The methods that the measurement can call in this process. */
const METHODS = {
  makeNode: async ({ index, addresses }: { index: number; addresses: readonly Address[] }): Promise<void> => {
    node = new MemoryNode(index, addresses);
    await node.start();
  },
  startNode: async (_: null): Promise<void> => node?.start(),
  stopNode: async (_: null): Promise<void> => node?.stop(),
  status: async (_: null): Promise<{ readonly isLeader: boolean; readonly applied: number }> => ({
    isLeader: node?.isLeader ?? false,
    applied: node?.applied ?? 0,
  }),
  /** The transfer of snapshot chunks since the node started. */
  transfer: async (_: null): Promise<Span & { readonly mibPerSecond: number }> => {
    const { sinceMs = 0, untilMs = 0, mibPerSecond = 0 } = node?.arrivals ?? {};
    return { sinceMs, untilMs, mibPerSecond };
  },
  openClient: async (endpoints: readonly Address[]): Promise<void> => {
    client = await openClient({ endpoints, timeoutMs: 60_000 });
    await client.put("ready", "1");
  },
  /** Stores this many values of 64 KiB, as content for a snapshot. */
  fill: async (values: number): Promise<void> => {
    const value = "f".repeat(FILL_VALUE_BYTES);
    for (let count = 0; count < values; count++) await client?.put(`fill-${count}`, value);
  },
  startPuts: async (_: null): Promise<void> => {
    loop = new ClosedLoop(async (count) => {
      await client?.put(`key-${count % KEYS}`, VALUE);
    });
  },
  startTcpRequests: async (host: string): Promise<void> => {
    const opened = await TcpCaller.open(host);
    caller = opened;
    loop = new ClosedLoop(() => opened.request());
  },
  rate: async (span: Span): Promise<Rate> => loop?.rate(span) ?? { perSecond: 0, p99Ms: undefined },
  stopRequests: async (_: null): Promise<void> => {
    // Pending TCP requests may take minutes, so they are dropped.
    if (caller === undefined) await loop?.stop();
    else void loop?.stop();
    caller?.close();
    caller = undefined;
  },
  serveTcp: async (host: string): Promise<void> => tcp.listen(host),
  sendBulk: async ({ host, bytes, msMax }: { host: string; bytes: number; msMax: number }): Promise<void> =>
    sendBulk(host, bytes, msMax),
  takeBulkRate: async (_: null): Promise<number> => tcp.takeRate(),
};
export type Methods = typeof METHODS;

process.on("message", async (message) => {
  const { id, method, argument } = message as Call;
  let answer: Answer;
  try {
    const run = METHODS[method] as (argument: unknown) => Promise<unknown>;
    answer = { id, result: await run(argument) };
  } catch (error) {
    answer = { id, error: String(error) };
  }
  process.send?.(answer);
});
process.on("disconnect", () => process.exit());
