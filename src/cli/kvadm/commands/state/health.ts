import { closeSync, constants, fdatasyncSync, openSync, unlinkSync, writeSync } from "node:fs";
import { join } from "node:path";
import { localError, ProgramError } from "../../../../core/base/program-error.ts";
import type { Verdict } from "../../../../core/health/verdict.ts";
import { columnsOf, formatTable } from "../../../../system/text/table.ts";
import { type ClusterCheck, checkCluster, probeCluster } from "../../../../tools/monitor/cluster-probe.ts";
import { doctorText, type Finding, worstFirst } from "../../../../tools/monitor/findings.ts";
import { isSharded } from "../../../../tools/monitor/group-poll.ts";
import { verdictOf } from "../../../../tools/monitor/health-poll.ts";
import { DULL_COMMIT_MS, SLOW_COMMIT_MS } from "../../../../tools/monitor/node-findings.ts";
import { memberNamed, outageOf, type PolledMember, pollMembers } from "../../../../tools/monitor/poll.ts";
import { whyNotReady } from "../../../../tools/monitor/readiness.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../../shared/program/exit-codes.ts";
import { print, printResult } from "../../../shared/program/output.ts";
import type { Json, Result } from "../../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";
import { wrapped } from "../../../shared/terminal/physical-lines.ts";
import { outdatedInitFiles } from "../../members/init-files.ts";
import { openCluster, unusedNodeFiles } from "../../members/packaged-node.ts";
import { secretsOnNodes } from "../../secrets/secrets-on-nodes.ts";

/** `kvadm health`: exits with code 7 if it finds a problem. */
export const healthCommand: Command = {
  usage: "health",
  describe: "check the health of every member",
  details: "Exits with code 7 if a member is unhealthy.",
  examples: [
    ["$0 health", "one line per member"],
    ["$0 health -q || mail -s 'kvd is unhealthy' root </dev/null", "from a timer"],
  ],
  run: health,
};

async function health(run: Run): Promise<ExitCode> {
  const { members, verdict, findings } = await poll(run);
  printResult(run, {
    kind: "health",
    json: {
      healthy: findings.length === 0,
      serves: outageOf(members) === undefined,
      findings: findings.map(jsonFinding),
    },
    text: wrapped(healthTable(members, findings, verdict), columnsOf(run.terminal), /^\S+(?: \d+)? +\S+ +/),
    value: findings.length === 0 ? "healthy\n" : "unhealthy\n",
  });
  if (findings.length === 0) return EXIT_CODES.done;
  const message = `${findings.length === 1 ? "1 finding" : `${findings.length} findings`}: run kvadm doctor for details`;
  throw new ProgramError(message, { reason: "unhealthy", code: "unhealthy" });
}

function healthTable(
  members: readonly PolledMember[],
  findings: readonly Finding[],
  { state, problems }: Verdict,
): string {
  const subjects = new Set([
    "cluster",
    ...members.map(({ name }) => name),
    ...findings.map(({ subject }) => subject),
  ]);
  const rows = [...subjects].map((subject) => {
    const own = findings.filter((finding) => finding.subject === subject);
    const verdict =
      subject === "cluster" && state === "degraded"
        ? "serving, but degraded"
        : (problems.find(({ member, isAdvisory }) => isAdvisory && member === subject)?.text ?? "");
    // Do not print `cluster ok` while one of the groups has no leader.
    return [
      subject === "cluster" && isSharded(members) ? "home" : subject,
      own.length === 0 ? "ok" : (own[0]?.severity ?? ""),
      own.map(({ evidence }) => evidence).join("; ") || verdict,
    ];
  });
  return formatTable(["SUBJECT", "HEALTH", "DETAIL"], rows);
}

/** `kvadm doctor`: prints each problem with its evidence, consequence and fix. */
export const doctorCommand: Command = {
  usage: "doctor",
  describe: "diagnose problems and suggest fixes",
  details: "Exits with code 7 if there is a warning or a critical problem.",
  options: {
    "data-dir": {
      type: "string",
      describe: "also measure disk sync latency in this directory",
    },
  },
  examples: [
    ["$0 doctor", "the members, their disks, clocks, settings, and the paths between them"],
    ["$0 doctor --data-dir /var/lib/kvd/main", "on a node's host: also measure its disk"],
    ["$0 doctor -o json", "for scripts"],
  ],
  run: doctor,
};

async function doctor(run: Run): Promise<Result> {
  const findings = worstFirst([...diskOf(run), ...(await examined(run))]);
  const isWell = findings.every(({ severity }) => severity === "advice");
  return {
    kind: "doctor",
    json: { findings: findings.map(jsonFinding) },
    text: wrapped(doctorText(findings), columnsOf(run.terminal), /^ {2}\w+: +|^\w+ {2}/),
    status: isWell ? EXIT_CODES.done : EXIT_CODES.unhealthy,
  };
}

function diskOf(run: Run): readonly Finding[] {
  const directory = run.args.optionalText("data-dir");
  if (directory === undefined) return [];
  return diskFindings(
    directory,
    measureDisk(directory, () => performance.now()),
  );
}

async function examined(run: Run): Promise<readonly Finding[]> {
  const { apiServerFindings, kubeadmFindings, machineFindings } = await import(
    "../../../../tools/migration/deployment/site-findings.ts"
  );
  const here = [...(await unusedNodeFiles(run)), ...(await machineFindings(Date.now()))];
  try {
    return await withClient(run, async (client) => {
      const { members, findings } = await probeCluster(client, timeoutOf(run));
      const serves = outageOf(members) === undefined;
      return [
        ...here,
        ...findings,
        ...(await openCluster(run, members)),
        ...outdatedInitFiles(members),
        ...(await secretsOnNodes(run, members)),
        ...(members.length > 1 ? await apiServerFindings() : []),
        ...(serves ? await kubeadmFindings(client, timeoutOf(run)) : []),
      ];
    });
  } catch (error) {
    // These problems may explain why no node responds.
    if (here.length > 0) print(run, { note: doctorText(worstFirst(here)) });
    throw error;
  }
}

const jsonFinding = (finding: Finding): Json => ({ ...finding });

/** `kvadm is-healthy [NODE]`: exits with code 0 or 7. */
export const isHealthyCommand: Command = {
  usage: "is-healthy [node]",
  describe: "check whether a node or the cluster is healthy",
  details: "Exits with code 0 if it is healthy, and 7 otherwise.",
  positionals: { node: { type: "string", describe: "the node's name; defaults to the entire cluster" } },
  examples: [["$0 is-healthy n2 -q && echo yes", "in a script"]],
  run: isHealthy,
};

async function isHealthy(run: Run): Promise<Result> {
  const { members, findings: all } = await poll(run);
  const node = run.args.optionalText("node");
  if (node !== undefined) memberNamed(members, node);
  const findings = all.filter(({ subject }) => node === undefined || subject === node);
  return answer({
    kind: "is_healthy",
    node,
    holds: findings.length === 0,
    otherwise: EXIT_CODES.unhealthy,
  });
}

/** `kvadm is-ready [NODE]`: exits with code 0 or 1. */
export const isReadyCommand: Command = {
  usage: "is-ready [node]",
  describe: "check whether a node or the cluster is ready",
  details:
    "Exits with code 0 if it serves linearizable reads through every configured API, and 1 otherwise. " +
    "A node is not ready while one of its listeners is closed or has an invalid certificate.",
  positionals: { node: { type: "string", describe: "the node's name; by default any node" } },
  examples: [["until kvadm is-ready n2 -q; do sleep 1; done", "wait for it after a restart"]],
  run: isReady,
};

async function isReady(run: Run): Promise<Result> {
  const node = run.args.optionalText("node");
  const timeoutMs = timeoutOf(run);
  const reason = await withClient(run, async (client) => {
    const members = await pollMembers(client, timeoutMs);
    if (node !== undefined) return whyNotReady(client, memberNamed(members, node), timeoutMs);
    const { readOutage, apiOutages } = verdictOf(members);
    return (readOutage ?? apiOutages[0])?.text;
  });
  if (reason !== undefined && !run.args.flag("quiet")) print(run, { note: `kvadm: ${reason}\n` });
  return answer({
    kind: "is_ready",
    node,
    holds: reason === undefined,
    reason,
    otherwise: EXIT_CODES.negative,
  });
}

interface YesOrNo {
  readonly kind: string;
  readonly node: string | undefined;
  readonly holds: boolean;
  readonly reason?: string | undefined;
  readonly otherwise: ExitCode;
}

function answer({ kind, node, holds, reason, otherwise }: YesOrNo): Result {
  const field = kind.replace("is_", "");
  return {
    kind,
    json: { node: node ?? null, [field]: holds, ...(reason !== undefined && { reason }) },
    text: holds ? "yes\n" : "no\n",
    status: holds ? EXIT_CODES.done : otherwise,
  };
}

function poll(run: Run): Promise<ClusterCheck> {
  return withClient(run, (client) => checkCluster(client, timeoutOf(run)));
}

const WRITES = 50;

const WRITE_BYTES = 4096;

/** Times syncs of a temporary file in the directory. Returns ms in ascending order. */
export function measureDisk(directory: string, nowMs: () => number): readonly number[] {
  const path = join(directory, `doctor-${process.pid}.tmp`);
  try {
    const file = openSync(path, constants.O_CREAT | constants.O_EXCL | constants.O_WRONLY, 0o600);
    try {
      const page = new Uint8Array(WRITE_BYTES);
      return Array.from({ length: WRITES }, () => {
        const startMs = nowMs();
        writeSync(file, page);
        fdatasyncSync(file);
        return nowMs() - startMs;
      }).sort((left, right) => left - right);
    } finally {
      closeSync(file);
      unlinkSync(path);
    }
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? "unknown error";
    throw localError("disk", `cannot measure the disk of ${directory}: ${code}`, error);
  }
}

/** Reports nothing if the disk is fast. */
export function diskFindings(directory: string, times: readonly number[]): readonly Finding[] {
  const p99 = times[Math.ceil(0.99 * times.length) - 1] ?? 0;
  if (p99 <= DULL_COMMIT_MS) return [];
  const p50 = times[Math.ceil(0.5 * times.length) - 1] ?? 0;
  return [
    {
      severity: p99 > SLOW_COMMIT_MS ? "warning" : "advice",
      subject: "this host",
      evidence: `${directory}: ${times.length} syncs took ${p50.toFixed(1)} ms at p50 and ${p99.toFixed(1)} ms at p99`,
      consequence: "every promise and every write waits for a sync",
      remedy:
        "run iostat -x 1 to find other load on the disk; a disk with a power-protected cache syncs in under 1 ms",
    },
  ];
}
