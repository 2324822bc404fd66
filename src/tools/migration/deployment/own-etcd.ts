import { existsSync } from "node:fs";
import { hinted, ProgramError } from "../../../core/base/program-error.ts";
import { stateOf } from "../../../system/processes/process-identity.ts";
import type { Configuration, EtcdFlags } from "./etcd-flags.ts";
import { isObserved, type Observed, observe, processOfMember } from "./etcd-process.ts";
import { type EtcdRecord, readRecord } from "./etcd-record.ts";
import { type Migration, unsafe } from "./machine.ts";
import { etcdIdOf } from "./member-file.ts";
import { setupOf } from "./member-setup.ts";
import type { Plan, PlannedMember } from "./plan-file.ts";
import { readSaved } from "./saved-start.ts";
import { USUAL_UNIT } from "./systemd.ts";
import { isSecret, type Verdict, verdictsOf } from "./verdicts.ts";

// A member's flags are read from the running process and recorded for use after etcd stops (etcd-record.ts). A
// configuration file is used only if there is no record or the file has since changed, in which case etcd may have
// restarted with it.

export interface OwnEtcd {
  readonly member: PlannedMember;
  /** Undefined if none is found on this machine. */
  readonly flags: EtcdFlags | undefined;
  /** Undefined unless etcd is running. */
  readonly running: Observed | undefined;
  readonly unit: string | undefined;
  /** The local etcd startup file or unit, if any. */
  readonly saved: string | undefined;
  /** As in `Configuration`. */
  readonly unclear: readonly string[];
  /** Flags that cannot be migrated. */
  readonly blocking: readonly Verdict[];
}

type Search = Pick<Migration, "etcdConfig"> & {
  readonly plan: Pick<
    Plan,
    "directory" | "source" | "unit" | "members" | "ignored_flags" | "settings" | "etcd_member_ids"
  >;
};
type Purpose = "to kvd" | "back to etcd";

/** `source` is a process id, a file or a unit. Rejects with a ProgramError that names it. */
export function readSource(source: string): Promise<Configuration> {
  return /^\d+$/.test(source) && !existsSync(source) ? observe(source) : readSaved(source);
}

/** The running process's configuration. Any flag that differs in a specified file blocks the migration. */
export function confirmed(running: Observed, named: Configuration): Observed {
  const note = `${named.source} sets this, but the running etcd does not: restart etcd, or specify its process ${running.source}`;
  const remarks = differing(named, running).map(
    ([flag, value]) => ({ flag, value, verdict: "blocking", note }) as const,
  );
  return {
    ...running,
    remarks: [...running.remarks, ...remarks],
    unclear: [...named.unclear, ...running.unclear],
  };
}

export function unclearError({ unclear }: OwnEtcd): Error {
  const advice =
    "nothing was changed; let kvd read the running etcd, or specify a file with only simple assignments";
  const message = [...unclear.map((line) => `blocking: ${line}`), advice].join("\n");
  return hinted("etcdConfig", new ProgramError(message, { reason: "refused", code: "blocked" }));
}

/** Overrides the plan's entry for a member with what is found on this machine. Rejects with a ProgramError. */
export async function ownEtcd(search: Search, planned: PlannedMember, purpose: Purpose): Promise<OwnEtcd> {
  const { etcdConfig } = search;
  const record = await readRecord(search.plan, planned);
  const plan = { ...search.plan, ignored_flags: [...search.plan.ignored_flags, ...(record?.ignored ?? [])] };
  const named = etcdConfig === undefined ? undefined : await readSource(etcdConfig);
  const owner = (named && ownerOf(named, search, planned)) ?? planned;
  if (owner.etcd_name !== planned.etcd_name)
    throw unsafe(
      "foreign",
      `'${etcdConfig}' is the configuration of ${owner.etcd_name}: specify the one for ${planned.etcd_name}`,
    );
  const saved = named ?? (await savedOf(search, planned, record));
  const isNews = saved !== undefined && (named !== undefined || saved.timeMs > (record?.timeMs ?? -1));
  const stopped = isNews ? updated(saved, record, purpose) : record;
  const memberWith = (own: Configuration | undefined): PlannedMember => {
    if (own === undefined) return planned;
    const { wal_dir: _, ...rest } = planned;
    const flags = new Map([["data-dir", planned.data_dir], ...own.flags]);
    return { ...rest, ...setupOf(flags, verdictsOf(own, plan)), is_assumed: false };
  };
  let running = named !== undefined && isObserved(named) ? named : undefined;
  if (running === undefined && purpose === "to kvd") {
    const isSame = record !== undefined && stateOf(record.process) !== "stopped";
    const pid = isSame
      ? record.process.pid
      : processOfMember(etcdIdOf(plan, planned), memberWith(stopped))?.identity.pid;
    // It may be stopping.
    const found = pid === undefined ? undefined : await observe(`${pid}`).catch(unlessUsage);
    running = found && named ? confirmed(found, named) : found;
  }
  const own = running ?? stopped;
  return {
    member: memberWith(own),
    flags: own?.flags,
    running,
    unit: own?.unit ?? record?.unit ?? plan.unit,
    saved: saved?.source,
    unclear: own?.unclear ?? [],
    blocking: own === undefined ? [] : verdictsOf(own, plan).filter(({ verdict }) => verdict === "blocking"),
  };
}

/**
 * The record has the host location of each unchanged path. During a migration it also completes a partial file, so that no
 * client authentication setting is lost. During a rollback it does not, so that none is wrongly assumed.
 */
function updated(saved: Configuration, record: EtcdRecord | undefined, purpose: Purpose): Configuration {
  if (record === undefined) return saved;
  const isKept = ([flag]: readonly [string, string]): boolean =>
    saved.given.has(flag)
      ? saved.given.get(flag) === record.given.get(flag)
      : flag === "data-dir" || (saved.isPartial === true && purpose !== "back to etcd");
  return { ...saved, flags: new Map([...saved.flags, ...[...record.flags].filter(isKept)]) };
}

function differing(saved: Configuration, real: Configuration): readonly (readonly [string, string])[] {
  return [...saved.given].filter(([flag, value]) => real.given.get(flag) !== value && !isSecret(flag));
}

/** Looks for the member's file or unit at the location recorded in the plan. */
async function savedOf(
  search: Search,
  member: PlannedMember,
  record: EtcdRecord | undefined,
): Promise<Configuration | undefined> {
  const { source = "", unit = USUAL_UNIT } = search.plan;
  // The manifest was moved to the parent directory, which the kubelet does not watch.
  const paths = [record?.flags.get("config-file"), source, source.replace(/\/manifests(?=\/[^/]*$)/, "")];
  const ofUnit = await readSaved(record?.unit ?? unit).catch(unlessProgramError);
  const isOwnUnit = ofUnit !== undefined && (record?.unit !== undefined || hasPeerUrl(ofUnit, member));
  if (isOwnUnit && ofUnit.unclear.length === 0) return ofUnit;
  for (const path of paths) {
    const saved = path !== undefined && existsSync(path) ? await readSaved(path) : undefined;
    const isNameless = saved?.flags.has("name") === false && !saved.flags.has("initial-advertise-peer-urls");
    if (saved !== undefined && (isNameless || ownerOf(saved, search, member) === member)) return saved;
  }
  return isOwnUnit ? ofUnit : undefined;
}

function ownerOf(own: Configuration, { plan }: Search, member: PlannedMember): PlannedMember | undefined {
  const all = [member, ...plan.members];
  if (!isObserved(own))
    return (
      all.find((one) => hasPeerUrl(own, one)) ?? all.find((one) => one.etcd_name === own.flags.get("name"))
    );
  return (
    all.find((one) => etcdIdOf(plan, one) === own.process.member) ?? {
      ...member,
      etcd_name: "another cluster's member",
    }
  );
}

const hasPeerUrl = ({ flags }: Configuration, { peer_url }: PlannedMember): boolean =>
  flags.get("initial-advertise-peer-urls")?.split(",").includes(peer_url) === true;

const unlessProgramError = (error: unknown) =>
  error instanceof ProgramError ? undefined : Promise.reject(error);
const unlessUsage = (error: unknown) =>
  error instanceof ProgramError && error.reason === "usage" ? undefined : Promise.reject(error);
