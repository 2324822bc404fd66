import { join } from "node:path";
import { DEFAULT_PORT } from "../../../../core/base/text/endpoint-text.ts";
import { showDuration } from "../../../../system/text/duration.ts";
import { shortened } from "../../../../system/text/shortened.ts";
import { formatTable } from "../../../../system/text/table.ts";
import type { Aborted } from "../../../../tools/migration/deployment/abort.ts";
import type { Migration } from "../../../../tools/migration/deployment/machine.ts";
import type { SiteReport } from "../../../../tools/migration/deployment/plan.ts";
import type { Plan } from "../../../../tools/migration/deployment/plan-file.ts";
import { formatBytes } from "../../../../tools/monitor/status-table.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { hintedMessage } from "../../../shared/program/hints.ts";
import { runJob } from "../../../shared/program/job.ts";
import { print, warn } from "../../../shared/program/output.ts";
import type { Result, Text } from "../../../shared/program/result.ts";
import { timeLimitOf, timeoutOf } from "../../../shared/session/session.ts";
import { writeSecretDirectory } from "../../secrets/secret-directory.ts";
import { ETCD_LOGIN_OPTIONS } from "./import-etcd.ts";

// The engine is loaded lazily, because other commands should not pay for HTTP/2 and TLS.

/** Long enough for the operator to start the command on every machine. */
const WAIT_MS_MAX = 120_000;
const ETCD_TIMEOUT_MS = 10_000;
const VALUE_CHARACTERS_MAX = 40;
const VERDICTS = ["carried over", "not needed", "ignored", "blocking"];

const PLAN = { plan: { type: "string", describe: "the directory that kvadm migrate plan wrote" } } as const;
const DIR = {
  dir: {
    type: "string",
    describe: "run the node in the background from this directory, without the package",
  },
} as const;
const MACHINE_OPTIONS = {
  ...DIR,
  node: { type: "string", describe: "the local member [detected by address]" },
  "etcd-config": {
    type: "string",
    describe: "the local etcd configuration, overriding the plan",
  },
  "dry-run": { type: "boolean", describe: "do a dry run on this machine, without downtime" },
  ...ETCD_LOGIN_OPTIONS,
} as const;

const planCommand: Command = {
  usage: "plan [configurations..]",
  describe: "plan a migration from a running etcd",
  details: "Reads etcd's configuration, checks every flag for compatibility, and writes each node's files.",
  positionals: {
    configurations: {
      type: "string",
      array: true,
      describe:
        "a process id, unit, manifest, config file or environment file; list the local member first [the running etcd]",
    },
  },
  options: {
    out: { type: "string", describe: "a new directory for the plan; without it, nothing is written" },
    ignore: { type: "string", describe: "migrate despite these blocking flags: FLAG[,FLAG...]" },
    "plain-http": {
      type: "boolean",
      describe: "allow the etcd listener to serve remote clients without TLS, if etcd does",
    },
    port: { type: "string", describe: `kvd's UDP port [${DEFAULT_PORT}]` },
    ...ETCD_LOGIN_OPTIONS,
  },
  examples: [
    ["$0 migrate plan", "on an etcd host: check whether anything blocks the migration"],
    ["$0 migrate plan --out prod", "then copy prod to the other machines"],
    ["$0 migrate plan --user root:PASSWORD --out prod", "authenticate to etcd as root"],
    [
      "$0 migrate plan etcd-events.service --port 7401 --out events",
      "select one of several etcd instances on this machine",
    ],
  ],
  run: plan,
};

const runCommand: Command = {
  usage: "run <plan>",
  describe: "migrate this machine to kvd",
  details:
    "Run this on every machine, with --wait or after a dry run. Once etcd has stopped, it starts kvd with etcd's " +
    "latest data and verifies the data.",
  positionals: PLAN,
  options: {
    ...MACHINE_OPTIONS,
    wait: { type: "boolean", describe: "do a dry run while etcd is up, then wait for you to stop it" },
    ignore: {
      type: "string",
      describe: "migrate despite these blocking flags or differences: NAME[,NAME...]",
    },
  },
  examples: [
    [
      "$0 migrate run prod --dry-run",
      "while etcd runs: start a trial node, and compare its responses with etcd's",
    ],
    ["$0 migrate run prod --wait", "run on every machine; retry on failure"],
    ["$0 migrate run prod --timeout 10m", "wait longer than 2m for the other machines"],
  ],
  run: toKvd,
};

const abortCommand: Command = {
  usage: "abort <plan>",
  describe: "abort an incomplete migration",
  details: "Run this on every machine. It refuses to abort if writes would be lost.",
  positionals: PLAN,
  options: { ...DIR, force: { type: "boolean", describe: "abort even if writes would be lost" } },
  examples: [["$0 migrate abort prod", "then start etcd; its data directory is unchanged"]],
  run: abort,
};

const rollbackCommand: Command = {
  usage: "rollback <plan>",
  aliases: ["back"],
  describe: "roll back a migration",
  details:
    "Run this on every machine. It stops kvd and creates an etcd data directory that includes all writes " +
    "made to kvd.",
  positionals: PLAN,
  options: {
    ...MACHINE_OPTIONS,
    etcdutl: { type: "string", describe: "the path to etcdutl [found in PATH]" },
    force: {
      type: "boolean",
      describe: "roll back even if etcd would treat a client differently, or its quota is too small",
    },
  },
  examples: [["$0 migrate rollback prod", "then start etcd on every machine"]],
  run: toEtcd,
};

/** `kvadm migrate`. */
export const migrateCommand: Command = {
  usage: "migrate",
  aliases: ["move"],
  describe: "migrate an etcd cluster to kvd, or roll back",
  commands: [planCommand, runCommand, abortCommand, rollbackCommand],
};

async function plan(run: Run): Promise<Result> {
  const { args } = run;
  const { etcdLoginOf } = await import("./etcd-options.ts");
  const { planMigration } = await import("../../../../tools/migration/deployment/plan.ts");
  const request = {
    sources: args.texts("configurations"),
    login: await etcdLoginOf(run),
    choices: {
      ignored_flags: ignoredOf(run),
      settings: args.flag("plain-http") ? { "etcd.plain_http": "on" } : {},
    },
    port: args.integer("port", 1, 65_500) ?? DEFAULT_PORT,
    timeoutMs: timeoutOf(run, ETCD_TIMEOUT_MS),
  };
  const named = args.optionalPath("out");
  const report = await runJob(run, "nothing was written", (job) => planMigration(request, job));
  const { configurations, etcd, members, problems, files } = report;
  const directory = files && named;
  if (files !== undefined && directory !== undefined) await writeSecretDirectory(directory, files);
  return {
    kind: "move_plan",
    json: {
      dir: directory ?? null,
      blocked: files === undefined,
      flags: configurations.flatMap(({ source, verdicts }) =>
        verdicts.map(({ isFinal: _, ...verdict }) => ({ source, ...verdict })),
      ),
      etcd:
        etcd === undefined
          ? null
          : {
              version: etcd.version,
              revision: etcd.revision,
              keys: etcd.keys,
              leases: etcd.leases,
              users: etcd.users.length,
              auth_enabled: etcd.isAuthOn,
              bytes: etcd.bytes,
            },
      members,
      problems: problems.map(problemText),
    },
    text: [configurations.map(flagLines), siteLines(report), nextSteps(report, directory)],
    status: files === undefined ? EXIT_CODES.refused : EXIT_CODES.done,
  };
}

function ignoredOf({ args }: Run): readonly string[] {
  return (args.optionalText("ignore")?.split(",") ?? []).map((flag) => flag.trim().replace(/^-+/, ""));
}

function problemText(problem: string | Error): string {
  return typeof problem === "string" ? problem : hintedMessage(problem);
}

function flagLines({ source, verdicts }: SiteReport["configurations"][number]): string {
  const rows = VERDICTS.flatMap((kind) => verdicts.filter(({ verdict }) => verdict === kind)).map(
    ({ flag, value, verdict, note }) => [
      `--${flag}=${shortened(value, VALUE_CHARACTERS_MAX)}`,
      verdict,
      note,
    ],
  );
  return `${formatTable([`FLAG OF ${/^\d+$/.test(source) ? "PROCESS " : ""}${source}`, "VERDICT", "NOTE"], rows)}\n`;
}

function siteLines({ etcd, members }: SiteReport): string {
  if (etcd === undefined) return "";
  const { version, keys, leases, users, revision, bytes, isAuthOn } = etcd;
  const rows = members.map(({ name, endpoint, settings, data_dir, is_assumed }) => [
    name,
    endpoint,
    settings["etcd.listen"] ?? "-",
    data_dir,
    is_assumed ? "assumed; kvadm migrate run looks for its own" : "read",
  ]);
  return (
    `etcd ${version}: ${keys} keys, ${leases} leases and ${users.length} users at revision ${revision}, in ${formatBytes(bytes)}; ` +
    `authentication is ${isAuthOn ? "on" : "off"}\n` +
    (rows.length === 0 ? "" : `${formatTable(["NODE", "UDP", "DOOR", "ETCD'S DATA", "FLAGS"], rows)}\n`)
  );
}

function nextSteps({ configurations, problems, files }: SiteReport, directory: string | undefined): Text {
  const blocking = configurations.flatMap(({ verdicts }) =>
    verdicts.filter(({ verdict }) => verdict === "blocking"),
  );
  const final = blocking
    .filter(({ isFinal }) => isFinal)
    .map(({ flag, note }) => `blocking: --${flag}: ${note}`);
  const flags = [...new Set(blocking.flatMap(({ flag, isFinal }) => (isFinal ? [] : flag)))];
  const ofFlags =
    flags.length === 0
      ? []
      : [
          `blocking: --${flags.join(", --")}; see the notes above, and then restart etcd with other flags, or accept the difference with --ignore ${flags}`,
        ];
  if (files === undefined)
    return [...new Set(final), ...ofFlags, ...problems.map(problemText)].map((line) => ({
      note: `kvadm: ${line}\n`,
    }));
  if (directory === undefined) return "nothing blocks the migration; write its plan with --out DIR\n";
  return [
    `${directory}: the plan, with secrets; copy the directory to each machine, and open kvd's UDP port between them\n`,
    `then run kvadm migrate run ${directory} --wait on each machine: it does a dry run, and tells you when to stop etcd\n`,
  ];
}

/** Runs the migration step on this machine. */
async function onMachine<Value>(
  run: Run,
  work: (migration: Migration) => Promise<Value>,
): Promise<readonly [Value, Plan]> {
  const { args } = run;
  const { etcdLoginOf } = await import("./etcd-options.ts");
  const { readPlan } = await import("../../../../tools/migration/deployment/plan-file.ts");
  const { Machine } = await import("../../../../tools/migration/deployment/machine.ts");
  const { directoryServices, packagedServices } = await import(
    "../../../../tools/migration/deployment/services.ts"
  );
  const directory = args.optionalPath("dir");
  const plan = await readPlan(args.text("plan"));
  const migration = {
    plan: { ...plan, ignored_flags: [...plan.ignored_flags, ...ignoredOf(run)] },
    machine: new Machine(directory === undefined ? packagedServices() : directoryServices(directory)),
    node: args.optionalText("node"),
    etcdConfig: args.optionalPath("etcd-config"),
    waitMsMax: timeLimitOf(run) ?? WAIT_MS_MAX,
    login: await etcdLoginOf(run),
  };
  const consequence = "repeat the command on all machines, or run kvadm migrate abort";
  const value = await runJob(run, consequence, (job, clearProgress) => {
    const say = (text: string): void => {
      clearProgress();
      print(run, { note: `${text}\n` });
    };
    return work({ ...migration, job, say });
  });
  return [value, migration.plan];
}

async function toKvd(run: Run): Promise<Result> {
  const { migrateToKvd } = await import("../../../../tools/migration/deployment/to-kvd.ts");
  const { dryRunText } = await import("../../../../tools/migration/deployment/dry-run.ts");
  const mode = (["dry-run", "wait"] as const).find((flag) => run.args.flag(flag)) ?? "now";
  const [{ member, origin, rehearsed, backup }, plan] = await onMachine(run, async (migration) => ({
    ...(await migrateToKvd(migration, mode)),
    backup: migration.machine.services.backupDirectory,
  }));
  const json = { dry_run: origin === undefined, node: member.name, settings: member.settings };
  if (origin === undefined)
    return {
      kind: "move_run",
      json: { ...json, pause_ms: rehearsed ? Math.round(rehearsed.pauseMs) : null },
      text: [
        rehearsed ? `${dryRunText(member, rehearsed)}\n` : "",
        `${member.name} is ready for the migration\n`,
      ],
    };
  const { from, keys, revision, hash, clusterId } = origin;
  const key = plan.is_encrypted ? ` --key-file ${join(plan.directory, "admin.key")}` : "";
  return {
    kind: "move_run",
    json: { ...json, from, keys, revision, hash, cluster_id: clusterId, backup },
    text: [
      `${member.name} serves etcd's clients at ${member.settings["etcd.listen"]}\n`,
      `all nodes started from the newest file, taken from ${from} (${hash.slice(0, 16)}); its ${keys} keys at revision ${revision} are verified\n`,
      `${backup} provides a week of point-in-time recovery, using at most a fifth of its disk\n`,
      `next: kvadm doctor -E ${member.endpoint}${key}\n`,
    ],
  };
}

async function abort(run: Run): Promise<Result> {
  const { abortMigration } = await import("../../../../tools/migration/deployment/abort.ts");
  const [aborted] = await onMachine(run, (migration) => abortMigration(migration, run.args.flag("force")));
  if (aborted.outcome === "given_up" && aborted.lost !== undefined) warn(run, aborted.lost);
  return { kind: "move_abort", json: { ...aborted }, text: abortText(aborted) };
}

function abortText(aborted: Aborted): Text {
  const next = "once this has succeeded on all machines, start etcd\n";
  if (aborted.outcome !== "given_up")
    return aborted.outcome === "door_open"
      ? "kvd serves etcd's clients here again\n"
      : ["no migration is in progress here\n", next];
  const { lost, kept } = aborted;
  return [
    lost === undefined ? "the migration was aborted here, and no write is lost\n" : "",
    kept === undefined ? "" : `kvd's data was moved to ${kept}\n`,
    next,
  ];
}

async function toEtcd(run: Run): Promise<Result> {
  const { migrateToEtcd } = await import("../../../../tools/migration/deployment/to-etcd.ts");
  const options = {
    tool: run.args.optionalPath("etcdutl"),
    isDryRun: run.args.flag("dry-run"),
    force: run.args.flag("force"),
  };
  const [{ member, kept, pauseMs = 0 }] = await onMachine(run, (migration) =>
    migrateToEtcd(migration, options),
  );
  const { name, etcd_name, peer_url, data_dir } = member;
  const json = { dry_run: options.isDryRun, node: name, etcd_name, peer_url, data_dir, kept: kept ?? null };
  if (options.isDryRun)
    return {
      kind: "move_back",
      json: { ...json, pause_ms: Math.round(pauseMs) },
      text: `${name} is ready to roll back, into ${data_dir}; creating that directory takes about ${showDuration(Math.ceil(pauseMs / 1000) * 1000)}\n`,
    };
  return {
    kind: "move_back",
    json,
    text: [
      `${data_dir} has kvd's data, as etcd's member ${etcd_name} at ${peer_url}\n`,
      kept === undefined ? "" : `kvd has stopped, and its own data was moved to ${kept}\n`,
      "once this has succeeded on all machines, start etcd\n",
    ],
  };
}
