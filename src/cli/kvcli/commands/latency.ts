import { randomBytes } from "node:crypto";
import type { Client } from "../../../client/client.ts";
import { concatBytes } from "../../../core/base/bytes.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { EndSignals } from "../../../system/processes/signals.ts";
import { formatTable } from "../../../system/text/table.ts";
import { Latencies } from "../../../tools/load/loop.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { warn } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { interrupted, ownPrefix, withClient } from "../../shared/session/session.ts";
import { timeLimited } from "../../shared/session/time-limit.ts";
import { keyBoundOf } from "../../shared/syntax/key-options.ts";
import { ProgressLine } from "../../shared/terminal/progress-line.ts";

const COUNT = 100;
const COUNT_MAX = 100_000;
const VALUE_BYTES = 256;
/** The test key has a TTL, in case the process is killed or loses its connection to the cluster. */
const TTL_MS = 60_000;

/** `kvcli latency`: measures the latency of sequential requests. */
export const latencyCommand: Command = {
  usage: "latency",
  describe: "measure the latency of pings, reads and, with --writes, puts",
  options: {
    count: { type: "string", describe: `the number of requests of each kind, sent one at a time [${COUNT}]` },
    writes: {
      type: "boolean",
      describe: `also put ${VALUE_BYTES} bytes to a new key under kvcli-latency/, and delete it afterwards`,
    },
    prefix: { type: "string", describe: "read and write under this prefix [your access key's prefix]" },
  },
  examples: [
    ["$0 latency --count 1000", "report minimum, median, 99th percentile and maximum, in milliseconds"],
    ["$0 latency --writes", "also measure durable writes"],
    ["$0 latency --writes --prefix app/", "measure a specific shard, or a prefix that your key can access"],
  ],
  run: timeLimited(latency),
};

type Question = readonly [what: string, ask: () => Promise<unknown>];

async function latency(run: Run): Promise<Result | ExitCode> {
  const count = run.args.integer("count", 1, COUNT_MAX) ?? COUNT;
  const typed = run.args.optionalText("prefix");
  using signals = run.args.flag("writes") ? new EndSignals() : undefined;
  let written: Uint8Array | undefined;
  signals?.signal.addEventListener("abort", () =>
    run.terminal.err("kvcli: deleting the test key; press Ctrl-C again to let it expire instead\n"),
  );
  try {
    const rows = await withClient(run, async (client) => {
      const prefix = typed === undefined ? await ownPrefix(run, client) : keyBoundOf(run.args, typed);
      const questions = readsOf(client, prefix);
      if (run.args.flag("writes")) {
        // The random name avoids collisions with user keys and other runs.
        const key = concatBytes([prefix, Buffer.from(`kvcli-latency/${randomBytes(8).toString("hex")}`)]);
        const value = randomBytes(VALUE_BYTES);
        const put = async (): Promise<void> => {
          try {
            await client.put(key, value, { ttlMs: TTL_MS });
            written = key;
          } catch (error) {
            if (!(error instanceof KvdError && error.failure.outcome === "unknown")) throw error;
            written = key;
            // There is no reason to retry a test put, so the error omits its request ID.
            throw run.session?.interrupt.aborted ? interrupted(error) : new KvdError(error.failure);
          }
        };
        // Fail early if the user lacks write permission.
        questions.unshift(["put", put]);
      }
      return measure(run, questions, count, signals?.signal);
    });
    return resultOf(rows, count);
  } catch (error) {
    if (signals?.status !== undefined) return signals.status;
    throw error;
  } finally {
    if (written !== undefined) await remove(run, written);
  }
}

function readsOf(client: Client, prefix: Uint8Array): Question[] {
  const one = { prefix, limit: 1, keysOnly: true } as const;
  return [
    ["ping", () => client.ping()],
    ["sequential", () => client.range({ ...one, consistency: "sequential" })],
    ["linearizable", () => client.range({ ...one, consistency: "linearizable" })],
  ];
}

/** Returns a table row per request type. On a signal, the in-flight request completes, so no put follows the delete. */
async function measure(
  { terminal }: Run,
  questions: readonly Question[],
  count: number,
  signal: AbortSignal | undefined,
): Promise<readonly string[][]> {
  using progress = new ProgressLine(terminal, () => performance.now());
  const rows: string[][] = [];
  for (const [what, ask] of questions) {
    const latencies = new Latencies();
    for (let done = 0; done <= count; done++) {
      if (signal?.aborted) throw interrupted();
      progress.show(done / count, what);
      const startMs = performance.now();
      await ask();
      // Exclude the first request, which includes connection setup.
      if (done > 0) latencies.record(performance.now() - startMs);
    }
    const { p50, p99, max } = latencies.percentiles();
    rows.push([what, ...[latencies.minMs, p50, p99, max].map((ms) => ms.toFixed(3))]);
  }
  return rows;
}

/** Uses a separate client, because Ctrl-C at the prompt closes the session's clients. */
async function remove({ session: _, timeUp: __, ...run }: Run, key: Uint8Array): Promise<void> {
  try {
    await withClient(run, (client) => client.delete(key));
  } catch (error) {
    if (!(error instanceof KvdError)) throw error;
    warn(run, `the key under kvcli-latency/ was not deleted, and expires in a minute: ${error.message}`);
  }
}

function resultOf(rows: readonly string[][], count: number): Result {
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
