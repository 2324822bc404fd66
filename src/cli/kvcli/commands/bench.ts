import { randomBytes } from "node:crypto";
import { concatBytes } from "../../../core/base/bytes.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { VALUE_BYTES_MAX } from "../../../core/base/limits.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { sizeBytes } from "../../../core/base/text/size.ts";
import { EndSignals } from "../../../system/processes/signals.ts";
import { parseDuration } from "../../../system/text/duration.ts";
import { columnsOf } from "../../../system/text/table.ts";
import { Bench, type BenchPlan, type Phase } from "../../../tools/load/bench.ts";
import { benchJson, benchText } from "../../../tools/load/bench-report.ts";
import {
  hasSpaceFor,
  historyLimit,
  type SpaceLimit,
  spaceLimit,
} from "../../../tools/monitor/bench-limits.ts";
import { awaitMembers, hasLeader, type PolledMember } from "../../../tools/monitor/poll.ts";
import type { Arguments, Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { print, printResult, warn } from "../../shared/program/output.ts";
import { interrupted, ownPrefix, timeLimitOf, timeoutOf, withClient } from "../../shared/session/session.ts";
import { keyBoundOf } from "../../shared/syntax/key-options.ts";
import { wrapped } from "../../shared/terminal/physical-lines.ts";
import { ProgressLine } from "../../shared/terminal/progress-line.ts";

const CLIENTS = 16;
const CLIENTS_MAX = 1024;
const RATE_MAX = 200_000;
const SETS = 100_000;
const WRITTEN_BYTES = 64 * 2 ** 20;
/** With fewer sets per client, the limit would be reached before the first responses arrive. */
const SETS_PER_CLIENT_MIN = 4;

/** `kvcli bench`: exit code 1 if a measured request failed. */
export const benchCommand: Command = {
  usage: "bench",
  describe: "benchmark throughput and latency",
  details: "Runs sets and gets on temporary keys. The sets stop before a disk or quota is full.",
  options: {
    clients: { type: "string", describe: `the number of concurrent requests [${CLIENTS}]` },
    size: { type: "string", describe: "the size of a value, such as 100 or 4KiB [256]" },
    duration: { type: "string", describe: "the duration, split evenly between sets and gets [10s]" },
    rate: {
      type: "string",
      describe: "requests per second; latency is measured from each scheduled start [unlimited]",
    },
    "max-sets": {
      type: "string",
      describe: `the maximum number of sets, since each stays in the history [${SETS}, or 64 MiB of values]`,
    },
    prefix: { type: "string", describe: "create kvcli-bench/ under this prefix [your access key's prefix]" },
  },
  examples: [
    ["$0 bench", "run for ten seconds, then delete the test keys"],
    ["$0 bench --clients 1", "measure latency without concurrency"],
    ["$0 bench --rate 500 --size 4KiB", "measure latency at a fixed request rate"],
  ],
  run: bench,
};

function planOf(run: Run): BenchPlan {
  const { args } = run;
  const size = args.optionalText("size") ?? "256";
  const valueBytes = sizeBytes(size);
  if (valueBytes === undefined || valueBytes > VALUE_BYTES_MAX)
    throw usageError(
      `--size: '${size}' is not a size of up to ${VALUE_BYTES_MAX / 1024}KiB; use a value such as 100 or 4KiB`,
    );
  const setsMax =
    args.integer("max-sets", SETS_PER_CLIENT_MIN, 1e9) ??
    Math.min(SETS, Math.floor(WRITTEN_BYTES / valueBytes));
  const clientsMax = Math.floor(setsMax / SETS_PER_CLIENT_MIN);
  const clients = args.integer("clients", 1, CLIENTS_MAX) ?? Math.min(CLIENTS, clientsMax);
  if (clients > clientsMax)
    throw usageError(
      `the limit of ${setsMax} sets is too low for ${clients} clients; lower --clients, or raise --max-sets`,
    );
  const durationMs = parseDuration(args.optionalText("duration") ?? "10s", "--duration", {
    msMin: 100,
    msMax: 3_600_000,
  });
  return {
    clients,
    valueBytes,
    durationMs: Math.min(durationMs, timeLimitOf(run) ?? durationMs),
    setsMax,
    rate: args.integer("rate", 1, RATE_MAX),
  };
}

/** Shrinks a plan to the cluster's limits. `--max-sets` overrides the limit on history. */
function fitted(args: Arguments, plan: BenchPlan, historySets: number, space?: SpaceLimit): BenchPlan {
  const setsMin = SETS_PER_CLIENT_MIN * (args.has("clients") ? plan.clients : 1);
  if (space !== undefined && space.sets < setsMin) {
    const message =
      `the benchmark was not started, because it could fill the disk or quota of ${space.node}; ` +
      "lower --size or --clients, add space, or reclaim some with kvadm compact";
    throw new ProgramError(message, { reason: "refused", code: "no_space" });
  }
  const wanted = args.has("max-sets") ? plan.setsMax : Math.min(plan.setsMax, Math.max(setsMin, historySets));
  const setsMax = Math.min(wanted, space?.sets ?? wanted);
  return { ...plan, setsMax, clients: Math.min(plan.clients, Math.floor(setsMax / SETS_PER_CLIENT_MIN)) };
}

/** An explicit `--max-sets` may use the safety margin, provided that the whole run fits. */
function spaceLimitFor(
  run: Run,
  members: readonly PolledMember[],
  setBytes: number,
  sets: number,
): SpaceLimit | undefined {
  const space = spaceLimit(members, setBytes);
  if (!run.args.has("max-sets") || !hasSpaceFor(members, setBytes, sets)) return space;
  if (space !== undefined && space.sets < sets)
    warn(run, `${sets} sets may use much of the free space on ${space.node}`);
  return undefined;
}

async function bench(run: Run): Promise<ExitCode> {
  const asked = planOf(run);
  const typed = run.args.optionalText("prefix");
  const base =
    typed === undefined
      ? await withClient(run, (client) => ownPrefix(run, client))
      : keyBoundOf(run.args, typed);
  // The random part avoids collisions with user keys and other runs.
  const prefix = concatBytes([base, Buffer.from(`kvcli-bench/${randomBytes(6).toString("hex")}/`)]);
  const members = await withClient(run, (client) => awaitMembers(client, timeoutOf(run), hasLeader));
  const space = spaceLimitFor(run, members, prefix.length + asked.valueBytes, asked.setsMax);
  const plan = fitted(run.args, asked, historyLimit(members), space);
  using signals = new EndSignals();
  const { phases, sets } = await measure(run, plan, prefix, signals.signal);
  if (run.session?.interrupt.aborted) throw interrupted();
  if (phases.length > 0) report(run, plan, { phases, sets }, space);
  return signals.status ?? (phases.some(({ errors }) => errors > 0) ? EXIT_CODES.negative : EXIT_CODES.done);
}

interface Measured {
  readonly phases: readonly Phase[];
  readonly sets: number;
}

function measure(run: Run, plan: BenchPlan, prefix: Uint8Array, ended: AbortSignal): Promise<Measured> {
  const signal = AbortSignal.any([ended, run.session?.interrupt ?? ended]);
  const progress = new ProgressLine(run.terminal, () => performance.now());
  const onCall = (operation: Phase["operation"], calls: number, elapsedMs: number): void =>
    progress.show((operation === "get" ? 0.5 : 0) + elapsedMs / plan.durationMs, `${calls} ${operation}s`);
  return withClient(run, async (client) => {
    const bench = new Bench(client, plan, { prefix, signal, onCall });
    let mayHaveKeys = true;
    try {
      return { phases: await bench.run(), sets: bench.sets };
    } catch (error) {
      if (!(error instanceof KvdError)) throw error;
      mayHaveKeys = bench.sets > 1 || error.failure.outcome === "unknown";
      // There is no reason to retry this write, so the error omits its request ID.
      throw signal.aborted ? interrupted(error) : new KvdError(error.failure);
    } finally {
      progress.clear();
      if (mayHaveKeys) await removeKeys(run, prefix);
    }
  });
}

/** Uses a separate client, because Ctrl-C at the prompt closes the session's clients. */
async function removeKeys({ session: _, ...run }: Run, prefix: Uint8Array): Promise<void> {
  try {
    await withClient(run, (client) => client.deleteRange({ prefix }));
  } catch (error) {
    if (!(error instanceof KvdError)) throw error;
    warn(
      run,
      `the benchmark keys may remain: ${error.message}; delete them with: kvcli del --prefix '${Buffer.from(prefix)}'`,
    );
  }
}

function report(run: Run, plan: BenchPlan, { phases, sets }: Measured, space?: SpaceLimit): void {
  const columns = columnsOf(run.terminal);
  const note = (text: string): void => print(run, { note: wrapped(`kvcli: ${text}\n`, columns) });
  printResult(run, {
    kind: "bench",
    json: benchJson(plan, phases, sets),
    text: benchText(plan, phases, columns),
  });
  if (sets === space?.sets) note(`the sets ended early, to leave space free on ${space.node}`);
  else if (sets === plan.setsMax)
    note(`the sets ended early, at their limit of ${sets}; increase it with --max-sets`);
  for (const { operation, errors, firstError } of phases) {
    if (firstError instanceof Error)
      warn(run, `${errors} ${operation}s failed, the first with: ${firstError.message}`);
    else if (errors > 0)
      warn(
        run,
        `${errors} ${operation}s were never sent, because all clients were busy; lower --rate, or raise --clients`,
      );
  }
}
