import { once } from "node:events";
import type { State } from "../../../client/watches/states.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { pause } from "../../../system/io/system-timers.ts";
import { runHeld } from "../../../system/processes/held-command.ts";
import { EndSignals, ignoreSignals, onSignals } from "../../../system/processes/signals.ts";
import { parseDuration } from "../../../system/text/duration.ts";
import type { Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { print } from "../../shared/program/output.ts";
import { withClient } from "../../shared/session/session.ts";
import { jobEnvironment, jobWordsOf, warnOfReplacedGuard } from "../commands/job-environment.ts";
import { prefixOf } from "../data/prefix-client.ts";
import { Follower } from "./follower.ts";
import { variablesOf } from "./variables.ts";

/** A command that has run this long had started well, so its failure is a new one. */
const STABLE_MS = 10_000;

const RELOAD_SIGNALS = ["SIGHUP", "SIGUSR1", "SIGUSR2"] as const;
/** SIGHUP is a reload, unless the command exits this soon after it, as when its terminal is closed. */
const HANGUP_MS = 5_000;

type Variables = ReadonlyMap<string, string>;

interface Service {
  readonly words: readonly string[];
  readonly inherited: Run["terminal"]["environment"];
  readonly splayMs: number;
  readonly interruption: EndSignals;
}

/** `kvcli run`: keeps a command running with the latest valid settings. */
export async function runService(run: Run): Promise<ExitCode> {
  const { args } = run;
  if (run.session !== undefined)
    throw usageError("a kvcli prompt or script cannot run a command: use your shell");
  const prefix = prefixOf(args, "prefix");
  const words = jobWordsOf(args);
  if (words.length === 0)
    throw usageError("specify a command after --, as in kvcli run --prefix app/ -- ./serve");
  const splayMs = args.has("splay") ? parseDuration(args.text("splay"), "--splay") : 0;
  const allowed =
    args
      .optionalText("allow-env")
      ?.toUpperCase()
      .split(/\s*,\s*/) ?? [];
  const read = ({ items }: State): Variables => {
    if (items.size === 0 && !args.flag("allow-empty"))
      throw new Error("check the prefix, or add --allow-empty");
    return variablesOf(items.values(), prefix, allowed);
  };
  const inherited = await jobEnvironment(run);
  using interruption = new EndSignals(["SIGINT", "SIGTERM"]);
  // A reload signal must not end kvcli while no command runs.
  using _ignored = ignoreSignals(RELOAD_SIGNALS);
  const status = await withClient(run, async (client) => {
    using follower = await Follower.start(run, client, {
      keys: { prefix },
      read,
      signal: interruption.signal,
    });
    return follower && (await supervise(run, follower, { words, inherited, splayMs, interruption }));
  });
  return status ?? interruption.status ?? EXIT_CODES.done;
}

/** Resolves to the command's exit code, or to undefined after a signal between two runs. */
async function supervise(
  run: Run,
  follower: Follower<Variables>,
  service: Service,
): Promise<ExitCode | undefined> {
  for (let isFirst = true; !follower.hasEnded; isFirst = false) {
    const { outdated } = follower;
    const startMs = performance.now();
    // A program that was there may be missing for a moment, as during a deployment.
    const end = await runUntilOutdated(run, follower, service).catch((error: unknown) => {
      if (isFirst || !(error instanceof ProgramError)) throw error;
      return error;
    });
    if (end === undefined) continue;
    if ("isFinal" in end && end.isFinal) return end.status;
    if (performance.now() - startMs > STABLE_MS) follower.forgetFailures();
    await follower.retry(
      "isFinal" in end ? `the command exited with code ${end.status}` : end.message,
      outdated,
    );
  }
  return undefined;
}

/** Resolves to undefined if the command was stopped for a restart. */
async function runUntilOutdated(
  run: Run,
  follower: Follower<Variables>,
  service: Service,
): Promise<{ readonly status: ExitCode; readonly isFinal: boolean } | undefined> {
  const { words, inherited, splayMs, interruption } = service;
  const { value, revision, outdated } = follower;
  const [restart, exited] = [new AbortController(), new AbortController()];
  const ended = AbortSignal.any([exited.signal, interruption.signal]);
  const restartWhenOutdated = async (): Promise<void> => {
    await once(outdated, "abort", { signal: ended });
    await pause(Math.random() * splayMs, ended);
    print(run, { note: "kvcli: the settings have changed; restarting the command\n" });
    restart.abort();
  };
  if (run.args.flag("once")) follower[Symbol.dispose]();
  else restartWhenOutdated().catch(() => undefined);
  let hangupMs = Number.NEGATIVE_INFINITY;
  const stopNoting = onSignals(["SIGHUP"], () => {
    hangupMs = performance.now();
  });
  const { status } = await runHeld({
    words,
    environment: { ...inherited, KVD_REVISION: revision?.toString(), ...Object.fromEntries(value) },
    lost: restart.signal,
    interruption,
    serviceSignals: RELOAD_SIGNALS,
    leavesRunning: false,
    onGuardReplaced: (signal) => warnOfReplacedGuard(run, signal),
  }).finally(() => {
    exited.abort();
    stopNoting();
  });
  if (interruption.status !== undefined) return { status, isFinal: true };
  if (restart.signal.aborted) return undefined;
  return {
    status,
    isFinal: status === 0 || run.args.flag("once") || performance.now() - hangupMs < HANGUP_MS,
  };
}
