import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { isIP } from "node:net";
import { dirname, join } from "node:path";
import { hinted, localError, ProgramError } from "../../../core/base/program-error.ts";
import { tlsOf } from "../../../node/settings/tls-config.ts";
import { ticks } from "../../../system/io/system-timers.ts";
import { freePorts } from "../../dev/ports.ts";
import type { Migration } from "./machine.ts";
import { flagsOf } from "./member-setup.ts";
import type { PlannedMember } from "./plan-file.ts";
import { accepts, callersOf, differencesOf } from "./questions.ts";
import { execute } from "./services.ts";
import { isEverywhere } from "./verdicts.ts";

// The rollback is tested while kvd is serving: a single real etcd starts from the restored file, on spare loopback ports
// and with the member's client authentication settings. Both stores then receive the same requests (questions.ts).

const LOOK_EVERY_MS = 50;
const LAST_WORDS_MAX = 400;

/** The member as it runs in the dry run. */
export async function trialMember(member: PlannedMember, directory: string): Promise<PlannedMember> {
  const [client, peer] = await freePorts(2, "tcp");
  const settings = { ...member.settings, "etcd.listen": `127.0.0.1:${client}` };
  return {
    ...member,
    settings,
    data_dir: directory,
    wal_dir: undefined,
    peer_url: `http://127.0.0.1:${peer}`,
  };
}

/** Starts etcd as the `trial` member, and describes where it differs from kvd. Rejects with a ProgramError if it does not start. */
export async function differencesFromEtcd(
  { machine, login, job, waitMsMax }: Migration,
  trial: PlannedMember,
  restorer: string,
): Promise<readonly string[]> {
  const beside = join(dirname(restorer), "etcd");
  const program = restorer.includes("/") && existsSync(beside) ? beside : "etcd";
  const config = machine.configOf(machine.settingsText() ?? "");
  const listener = config.etcd;
  if (listener === undefined || !(await execute(program, ["--version"], "").catch(() => ""))) {
    job.onNote(
      `${listener ? "etcd is not on the PATH" : "the etcd listener is disabled"}, so the responses of etcd and kvd were not compared`,
    );
    return [];
  }
  const flags = flagsOf(trial);
  const url = new URL(flags.get("listen-client-urls") ?? "");
  const own = {
    name: trial.etcd_name,
    "data-dir": trial.data_dir,
    "advertise-client-urls": url.origin,
    "listen-peer-urls": trial.peer_url,
  };
  const quick = { "heartbeat-interval": 10, "election-timeout": 100, "quota-backend-bytes": -1 };
  const words = [...flags, ...Object.entries({ ...own, ...quick })].map(
    ([flag, value]) => `--${flag}=${value}`,
  );
  const etcd = spawn(program, words, {
    env: { PATH: process.env["PATH"] },
    stdio: ["ignore", "ignore", "pipe"],
  });
  const ended = once(etcd, "close");
  let said = "";
  etcd.stderr.on("data", (piece) => {
    said = `${said}${piece}`.slice(-64 * LAST_WORDS_MAX);
  });
  const ports = {
    etcd: { host: url.hostname, port: Number(url.port), isTls: url.protocol === "https:" },
    kvd: {
      ...listener.listen,
      ...(isEverywhere(listener.listen) && {
        host: listener.hosts?.find((host) => isIP(host) !== 0) ?? "127.0.0.1",
      }),
      isTls: !listener.isPlain && tlsOf(config) !== undefined,
    },
  };
  try {
    for await (const _ of ticks({ everyMs: LOOK_EVERY_MS, forMs: waitMsMax, signal: job.signal }))
      if (etcd.stderr.closed || (await accepts(ports.etcd))) break;
    if (!(await accepts(ports.etcd))) throw startFailure(said);
    const ofScheme =
      ports.etcd.isTls === ports.kvd.isTls
        ? []
        : [`only ${ports.kvd.isTls ? "kvd" : "etcd"} serves with TLS`];
    const differences = await differencesOf(ports, callersOf(flags, login), [], job);
    return [...ofScheme, ...differences.map(({ text }) => text)];
  } catch (error) {
    // etcd opens its port before it reads its certificate, so it may still fail to start.
    throw error instanceof ProgramError && error.code === "etcd_unavailable" ? startFailure(said) : error;
  } finally {
    etcd.kill("SIGKILL");
    await ended;
  }
}

function startFailure(log: string): Error {
  const last = log.split("\n").findLast((line) => /fatal|panic|"error"| [CE] \| /.test(line)) ?? log.trim();
  const message = `etcd failed to start: ${last.slice(0, LAST_WORDS_MAX)}; fix its configuration, or specify it`;
  return hinted("etcdConfig", localError("etcd_start", message));
}
