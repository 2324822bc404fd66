import type { Client } from "../../../../client/client.ts";
import { hasCode, KvdError } from "../../../../core/base/errors.ts";
import { durationMs } from "../../../../core/base/text/duration.ts";
import { pause } from "../../../../system/io/system-timers.ts";
import { parseDuration, showDuration } from "../../../../system/text/duration.ts";
import { checkStop } from "../../../../tools/monitor/health-poll.ts";
import { alarmsOf, isRunning, memberNamed } from "../../../../tools/monitor/poll.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { warn } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeLimitOf, timeoutOf, withClient } from "../../../shared/session/session.ts";
import { conflictWith, readReservation, reserve, type StopRequest } from "../../members/stop-reservation.ts";

const RETRY_MS = 500;
const FUTILE_WAIT =
  "waiting helps only if voters are added; otherwise accept the outage, and skip this check";

/** `kvadm ok-to-stop NODE...`: exits with code 0 or 1. */
export const okToStopCommand: Command = {
  usage: "ok-to-stop <nodes..>",
  describe: "check whether nodes can stop without an outage",
  details:
    "Tests the links between all members, and checks their disks, listeners and replication. Exits with code 0 if stopping " +
    "these nodes makes nothing worse, and 1 if it would, if that is unknown, or if another node's stop is reserved. " +
    "An API that no other node is configured to serve causes only a warning. " +
    "Without --reserve it changes nothing, so two callers can both get a yes. With it, the answer is no unless the " +
    "reservation is stored; an admin's is stored even if the quota is used up.",
  positionals: { nodes: { type: "string", describe: "the nodes that would be down at the same time" } },
  options: {
    wait: { type: "string", describe: "retry for up to this long until it is safe, such as 5m" },
    reserve: {
      type: "string",
      describe:
        "make other callers wait until the nodes have restarted and are ready, for at most this long, such as 15m",
    },
  },
  examples: [
    ["$0 ok-to-stop n2 --wait 5m --reserve 15m && systemctl restart kvd", "one step of a rolling restart"],
    ["$0 ok-to-stop n4 n5", "before taking a rack offline"],
  ],
  run: okToStop,
};

interface Answer {
  readonly isOk: boolean;
  readonly text: string;
  readonly warnings?: readonly string[];
  /** Set if the stop is safe, but the cluster cannot store its reservation. */
  readonly areWritesRefused?: boolean;
  /** Set if no quorum would remain even with all other voters healthy. */
  readonly lacksVoters?: boolean;
}

const no = (text: string): Answer => ({ isOk: false, text });

async function okToStop(run: Run): Promise<Result> {
  const nodes = [...new Set(run.args.texts("nodes"))];
  const request = { nodes, reserveMs: reserveMsOf(run), timeoutMs: timeoutOf(run) };
  const endMs = performance.now() + Math.min(waitMsOf(run), timeLimitOf(run) ?? Number.POSITIVE_INFINITY);
  const ask = () => withClient(run, (client) => decide(client, request).catch(unknownState));
  let answer = await ask();
  let isWarned = false;
  while (!answer.isOk && performance.now() < endMs) {
    if (answer.lacksVoters && !isWarned) {
      warn(run, `${answer.text}; ${FUTILE_WAIT}`);
      isWarned = true;
    }
    await pause(RETRY_MS);
    answer = await ask();
  }
  const { isOk, text, warnings = [], areWritesRefused = false } = answer;
  for (const warning of warnings) warn(run, warning);
  const word = isOk ? "yes" : "no";
  return {
    kind: "ok_to_stop",
    json: {
      nodes,
      ok_to_stop: isOk,
      reason: isOk ? null : text,
      ...(warnings.length > 0 && { warnings }),
      ...(request.reserveMs !== undefined && { reserved: isOk, writes_refused: areWritesRefused }),
    },
    text: `${word}: ${text}\n`,
    value: `${word}\n`,
    status: isOk ? EXIT_CODES.done : EXIT_CODES.negative,
  };
}

function reserveMsOf({ args }: Run): number | undefined {
  const text = args.optionalText("reserve");
  return text === undefined ? undefined : parseDuration(text, "--reserve", { msMin: 1_000 });
}

function waitMsOf({ args }: Run): number {
  const text = args.optionalText("wait") ?? "0";
  return text === "0" || durationMs(text) === 0 ? 0 : parseDuration(text, "--wait");
}

function decide(client: Client, request: StopRequest): Promise<Answer> {
  const { reserveMs } = request;
  return reserveMs === undefined ? onlyCheck(client, request) : checkAndReserve(client, request, reserveMs);
}

async function check(client: Client, { nodes, timeoutMs }: StopRequest) {
  const checked = await checkStop(client, nodes, timeoutMs);
  const served =
    checked.verdict.writeOutage === undefined ? "reads and writes" : "writes already fail, and reads";
  const unable = alarmsOf(checked.members).flatMap(({ kind, member }) =>
    kind === "files_lost" && nodes.includes(member)
      ? `; ${member} has lost files, and will not start again`
      : [],
  );
  const lacksVoters = checked.verdict.lacksVotersWithout(nodes);
  return {
    ...checked,
    refusal: checked.risk === undefined ? undefined : { ...no(checked.risk), lacksVoters },
    warnings: checked.verdict.warningsOfStopping(nodes),
    stopping: nodes.map((name) => memberNamed(checked.members, name)),
    outlook: `${served} will continue without ${nodes.join(", ")}${[...new Set(unable)].join("")}`,
  };
}

async function onlyCheck(client: Client, request: StopRequest): Promise<Answer> {
  const { members, refusal, outlook, warnings } = await check(client, request);
  if (refusal !== undefined) return refusal;
  // A user who may not read the reservation still gets an answer.
  const held = await readReservation(client).catch((error: unknown) =>
    hasCode(error, "forbidden") ? undefined : Promise.reject(error),
  );
  const conflict = held && (await conflictWith(client, held, members, request));
  return conflict === undefined ? { isOk: true, text: outlook, warnings } : no(conflict);
}

async function checkAndReserve(client: Client, request: StopRequest, ttlMs: number): Promise<Answer> {
  const held = await readReservation(client);
  const { members, verdict, refusal, stopping, outlook, warnings } = await check(client, request);
  if (refusal !== undefined) return refusal;
  const hidden = stopping.find((one) => one.status === undefined && isRunning(one));
  const obstacle =
    (await conflictWith(client, held, members, request)) ??
    (hidden && `this host cannot reach ${hidden.name}, so its restart could not be detected`);
  if (obstacle !== undefined) return no(obstacle);
  try {
    await reserve(client, held, stopping, ttlMs);
    return {
      isOk: true,
      text: `${outlook}; the stop is reserved for up to ${showDuration(ttlMs)}`,
      warnings,
    };
  } catch (error) {
    if (hasCode(error, "condition_failed")) return no("another job's reservation has just begun or ended");
    const areWritesRefused =
      hasCode(error, "no_space") || (isTransient(error) && verdict.writeOutage !== undefined);
    if (!areWritesRefused) throw error;
    const text =
      "the stop is safe, but cannot be reserved while writes are refused; make sure that no other job stops a node, and omit --reserve";
    return { ...no(text), areWritesRefused };
  }
}

function isTransient(error: unknown): error is KvdError {
  return error instanceof KvdError && (error.failure.retryable || error.failure.outcome === "unknown");
}

function unknownState(error: unknown): Answer {
  if (!isTransient(error)) throw error;
  return no(`the cluster's state is unknown: ${error.message}`);
}
