import type { LoadOptions } from "../../../../client/reports.ts";
import { present } from "../../../../core/base/assert.ts";
import { LOAD_DEPTH_MAX, LOAD_ROWS_MAX } from "../../../../core/base/limits.ts";
import { LOAD_GROUPINGS, LOAD_ORDERS } from "../../../../core/base/load-report.ts";
import { usageError } from "../../../../core/base/program-error.ts";
import { loadJson } from "../../../../gateway/http-api/v1/report-routes.ts";
import { pause } from "../../../../system/io/system-timers.ts";
import { parseDuration } from "../../../../system/text/duration.ts";
import { columnsOf } from "../../../../system/text/table.ts";
import type { Activity, NodeActivity, Rates } from "../../../../tools/monitor/activity.ts";
import { pollGroups } from "../../../../tools/monitor/group-poll.ts";
import { jsonGroups } from "../../../../tools/monitor/group-table.ts";
import { pollMembers } from "../../../../tools/monitor/poll.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../../shared/program/exit-codes.ts";
import { formatOf, printResult } from "../../../shared/program/output.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";
import { timeLimited } from "../../../shared/session/time-limit.ts";
import { ActivityView } from "../../live/activity-view.ts";
import { canShowLive, showLive } from "../../live/live-view.ts";
import { LoadView, loadText } from "../../live/load-view.ts";

const PERIOD = "1s";
const PERIOD_LIMITS_MS = { msMin: 100, msMax: 3_600_000 };
const COUNT_MAX = 1_000_000;

/** `kvadm top`: shows per-member load. */
export const topCommand: Command = {
  usage: "top",
  describe: "show live load for each member",
  details: "Shows request rates, latency, applied slots, lag, CPU usage, sizes and network statistics.",
  options: {
    period: {
      type: "string",
      describe: `the sampling interval [${PERIOD}]`,
    },
    count: {
      alias: "n",
      type: "string",
      describe: "print this many tables and exit",
    },
    by: {
      type: "string",
      choices: LOAD_GROUPINGS,
      describe: "break down the load by client or by key",
    },
    depth: {
      type: "string",
      describe: "with --by prefix: the number of key segments, separated by / or : [1]",
    },
    sort: { type: "string", choices: LOAD_ORDERS, describe: "with --by: the sort order [requests]" },
    limit: { type: "string", describe: "with --by: the maximum number of rows [20]" },
  },
  examples: [
    ["$0 top", "live: q quits, p pauses, s sorts, + and - change the period, ? shows help"],
    ["$0 top -n 1 --period 10s", "one table for the next ten seconds"],
    ["$0 top -o json --period 1m >> top.jsonl", "one JSON line every minute"],
    ["$0 top --by principal", "live: who sends the most requests"],
    ["$0 top --by prefix --depth 2 --sort bytes -o json", "once: the prefixes with the most traffic"],
  ],
  run: (run) => timeLimited(top, !run.args.has("count"))(run),
};

function top(run: Run): Promise<ExitCode> {
  const periodMs = parseDuration(run.args.optionalText("period") ?? PERIOD, "--period", PERIOD_LIMITS_MS);
  const count = run.args.integer("count", 1, COUNT_MAX);
  const wanted = loadOptionsOf(run);
  if (wanted !== undefined) return topBy(run, wanted, periodMs, count);
  return withClient(run, async (client) => {
    const view = new ActivityView(
      () => pollMembers(client, timeoutOf(run)),
      periodMs,
      (members) => pollGroups(client, members),
    );
    if (isLive(run, count)) return showLive(run.terminal, view, run.timeUp);
    await view.look();
    for (let shown = 0; shown < (count ?? Number.POSITIVE_INFINITY); shown++) {
      await pause(periodMs, run.timeUp);
      await view.look();
      printResult(run, {
        kind: "top",
        json: {
          ...jsonActivity(present(view.activity, "a sample was taken")),
          ...(view.groups && { groups: jsonGroups(view.groups.poll, view.groups.rates) }),
        },
        text: `${shown === 0 ? "" : "\n"}${view.text(Number.POSITIVE_INFINITY)}`,
      });
      await run.terminal.flushed();
    }
    return EXIT_CODES.done;
  });
}

/** Undefined without `--by`. */
function loadOptionsOf({ args }: Run): LoadOptions | undefined {
  const by = LOAD_GROUPINGS.find((name) => name === args.optionalText("by"));
  if (by !== "prefix" && args.has("depth")) throw usageError("--depth needs --by prefix");
  if (by === undefined && (args.has("sort") || args.has("limit")))
    throw usageError("--sort and --limit need --by");
  return (
    by && {
      by,
      depth: args.integer("depth", 1, LOAD_DEPTH_MAX),
      sort: LOAD_ORDERS.find((name) => name === args.optionalText("sort")),
      limit: args.integer("limit", 1, LOAD_ROWS_MAX),
    }
  );
}

/** Nodes keep recent samples, so the first table is immediate. Outside a terminal, only that one is printed by default. */
function topBy(
  run: Run,
  wanted: LoadOptions,
  periodMs: number,
  count: number | undefined,
): Promise<ExitCode> {
  return withClient(run, async ({ operator }) => {
    if (isLive(run, count))
      return showLive(
        run.terminal,
        new LoadView((options) => operator.load(options), wanted, periodMs),
        run.timeUp,
      );
    for (let shown = 0; shown < (count ?? 1); shown++) {
      if (shown > 0) await pause(periodMs, run.timeUp);
      const load = await operator.load(wanted);
      const text = `${shown === 0 ? "" : "\n"}${loadText(load, wanted, columnsOf(run.terminal))}`;
      printResult(run, { kind: "load", json: loadJson(wanted.by, load), text });
      await run.terminal.flushed();
    }
    return EXIT_CODES.done;
  });
}

function isLive(run: Run, count: number | undefined): boolean {
  const isTable = formatOf(run, "table") !== "json" && !run.args.flag("quiet");
  return isTable && count === undefined && canShowLive(run.terminal);
}

/** The cluster's activity as JSON. Unknown values are null. */
export function jsonActivity(activity: Activity): Readonly<Record<string, unknown>> {
  return {
    leader: activity.leader ?? null,
    leader_age_ms: activity.ledMs ?? null,
    ballot: activity.ballot ?? null,
    chosen_per_s: activity.chosen ?? null,
    changes_per_s: activity.revisions ?? null,
    keys: activity.keys ?? null,
    outage: activity.outage ?? null,
    nodes: activity.nodes.map(jsonNode),
  };
}

function jsonNode(node: NodeActivity): Readonly<Record<string, unknown>> {
  return {
    node: node.name,
    role: node.role,
    ...jsonRates(node.rates),
    lag: node.lag ?? null,
    log_bytes: node.logBytes ?? null,
    state_bytes: node.stateBytes ?? null,
    memory_bytes: node.memoryBytes ?? null,
    rtt_ms: node.rttMs ?? null,
    loss: node.loss ?? null,
    alarms: node.alarms,
  };
}

function jsonRates(rates: Rates | undefined): Readonly<Record<string, unknown>> {
  return {
    writes_per_s: rates?.writes ?? null,
    write_p50_ms: rates?.writeTimes.p50Ms ?? null,
    write_p99_ms: rates?.writeTimes.p99Ms ?? null,
    reads_per_s: rates?.reads ?? null,
    read_p50_ms: rates?.readTimes.p50Ms ?? null,
    read_p99_ms: rates?.readTimes.p99Ms ?? null,
    failures_per_s: rates?.failures ?? null,
    applied_per_s: rates?.applied ?? null,
    processor: rates?.processor ?? null,
    sync_p50_ms: rates?.syncTimes.p50Ms ?? null,
    sync_p99_ms: rates?.syncTimes.p99Ms ?? null,
    sent_bytes_per_s: rates?.sentBytes ?? null,
    received_bytes_per_s: rates?.receivedBytes ?? null,
  };
}
