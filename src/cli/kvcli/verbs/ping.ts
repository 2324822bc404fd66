import type { Client } from "../../../client/client.ts";
import { present } from "../../../core/base/assert.ts";
import { formatTable } from "../../../system/text/table.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { Result } from "../../shared/program/result.ts";
import { ownPrefix, withClient } from "../../shared/session/session.ts";

/** `kvcli ping`: checks that a node is alive. Needs no quorum. */
export const pingCommand: Command = {
  usage: "ping",
  describe: "check that a node is alive and measure the round trip",
  examples: [["$0 ping -E 127.0.0.1:7400", "one node"]],
  run: ping,
};

async function ping(run: Run): Promise<Result> {
  const reply = await withClient(run, async (client) => {
    await client.ping();
    return client.ping();
  });
  const ms = Number(reply.elapsedMs.toFixed(3));
  return {
    kind: "pong",
    json: { node: reply.servedBy, rtt_ms: ms },
    text: `${reply.servedBy}  ${ms} ms\n`,
    value: `${ms}\n`,
  };
}

const COUNT = 100;

const COUNT_MAX = 100_000;

/** `kvcli latency`: how long answers take, one at a time. Nothing is changed. */
export const latencyCommand: Command = {
  usage: "latency",
  describe: "measure the latency of pings, sequential reads and linearizable reads",
  options: {
    count: { type: "string", describe: `the number of requests of each kind, sent one at a time [${COUNT}]` },
  },
  examples: [["$0 latency --count 1000", "minimum, median, 99th percentile and maximum, in milliseconds"]],
  run: latency,
};

interface Measured {
  readonly what: string;
  /** Ascending, ms. */
  readonly times: readonly number[];
}

async function latency(run: Run): Promise<Result> {
  const count = run.args.integer("count", 1, COUNT_MAX) ?? COUNT;
  const measured = await withClient(run, async (client) => {
    const all: Measured[] = [];
    for (const [what, ask] of questionsOf(client, await ownPrefix(run, client)))
      all.push({ what, times: await timesOf(ask, count) });
    return all;
  });
  const rows = measured.map(({ what, times }) => [
    what,
    ...[0, 0.5, 0.99, 1].map((share) => present(times[rankOf(share, count)], "one was measured").toFixed(3)),
  ]);
  return {
    kind: "latency",
    json: {
      count,
      ms: Object.fromEntries(
        rows.map(([what = "", min, p50, p99, max]) => [
          what,
          { min: Number(min), p50: Number(p50), p99: Number(p99), max: Number(max) },
        ]),
      ),
    },
    text: formatTable(["MS", "MIN", "P50", "P99", "MAX"], rows),
    value: rows.map((row) => `${row.slice(1).join(" ")}\n`).join(""),
  };
}

type Question = readonly [what: string, ask: () => Promise<unknown>];

function questionsOf(client: Client, prefix: Uint8Array): readonly Question[] {
  const one = { prefix, limit: 1, keysOnly: true } as const;
  return [
    ["ping", () => client.ping()],
    ["sequential", () => client.range({ ...one, consistency: "sequential" })],
    ["linearizable", () => client.range({ ...one, consistency: "linearizable" })],
  ];
}

/** The first answer of each kind also opens a link, and does not count. */
async function timesOf(ask: () => Promise<unknown>, count: number): Promise<readonly number[]> {
  await ask();
  const times: number[] = [];
  for (let done = 0; done < count; done++) {
    const startMs = performance.now();
    await ask();
    times.push(performance.now() - startMs);
  }
  return times.sort((a, b) => a - b);
}

function rankOf(share: number, count: number): number {
  return Math.min(count - 1, Math.max(0, Math.ceil(share * count) - 1));
}
