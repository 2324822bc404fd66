// Joining stores no progress of its own. Each attempt reads the membership and takes the next step, at the epoch that it has
// read, so a run can be interrupted, repeated, or overtaken by another node's.
//
//   no member has the name             add it
//   the member has never connected     give it a new key; ids are scarce, and a supervisor may retry forever
//   the member has run                 remove it, because an empty disk must not vote under an id that has made promises
//
// Silence does not prove that a member is lost, because it may be cut off. So a member is removed only if its address is this
// machine's, no process holds its port, and no other member reaches it, for long enough to rule out a restart. Removing a
// voter that is down never reduces fault tolerance, and the new member does not count toward a quorum until it has caught up.

import { existsSync } from "node:fs";
import { isIP } from "node:net";
import type { Client } from "../../../client/client.ts";
import { hasCode, KvdError } from "../../../core/base/errors.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { formatEndpoint, isLoopback } from "../../../core/base/text/endpoint-text.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import type { KeyPair } from "../../../core/transport/handshake/keyring.ts";
import type { MemberStep, MembersView } from "../../../core/wire/member-messages.ts";
import { memberNamed } from "../../../node/runtime/members/next-membership.ts";
import { joinPlan, newKeyPair } from "../../../node/settings/cluster-secrets.ts";
import type { NodePlan } from "../../../node/settings/node-file.ts";
import { systemLookup } from "../../../system/io/system-lookup.ts";
import { SystemRandom } from "../../../system/io/system-random.ts";
import { pause, ticks } from "../../../system/io/system-timers.ts";
import { showDuration } from "../../../system/text/duration.ts";
import { memberOfView } from "../../../tools/members/change.ts";
import {
  hasMajority,
  isRunning,
  outageOf,
  type PolledMember,
  pollMembers,
} from "../../../tools/monitor/poll.ts";
import type { Run } from "../../shared/program/command.ts";
import { print, warn } from "../../shared/program/output.ts";
import { accessOf } from "../../shared/session/cluster-access.ts";
import { isOwnAddress } from "../../shared/session/local-node.ts";
import { timeLimitOf, timeoutOf, withClient } from "../../shared/session/session.ts";
import { type AddStep, hasKey, refuseOther } from "./addition.ts";
import { certificateOnly, type Inheritance, inheritanceOf } from "./inheritance.ts";
import { retireInitialMemberFiles } from "./initial-member-files.ts";
import type { JoinDirectory } from "./join-directory.ts";
import { refuseUnreachable } from "./reachability.ts";
import { ipsOf, isPortHeld } from "./running-endpoint.ts";

const RETRY_MS = 500;
/** A longer `--timeout` limits the whole command, and must not delay the reason for waiting. */
const REQUEST_MS_MAX = 5_000;
/** A container ends with its first process, which would kill the command that has just created the directory. */
const OTHER_COMMAND_MS = 2_000;
const BOOTSTRAP_HELP = "see kvadm cluster bootstrap --help";

export interface Joiner {
  readonly step: AddStep;
  readonly isEncrypted: boolean;
  /** How long a member with this name must be seen down before it is removed. */
  readonly lostAfterMs: number;
}

export interface Joined {
  readonly plan: NodePlan;
  /** Whether this run has removed a member with the same name. */
  readonly isReplacement: boolean;
}

/** One run of `kvadm member join` against the cluster. */
export class Joining {
  readonly #run: Run;
  readonly #joiner: Joiner;
  readonly #directory: JoinDirectory;
  readonly #pair: KeyPair | undefined;
  readonly #limitMs: number;
  #inheritance: Inheritance | undefined;
  /** The member that every attempt since this time has seen down. */
  #down: { readonly id: number; readonly sinceMs: number } | undefined;
  #isReplacement = false;

  constructor(run: Run, joiner: Joiner, directory: JoinDirectory) {
    this.#limitMs = timeLimitOf(run) ?? Number.POSITIVE_INFINITY;
    this.#run = { ...run, args: run.args.with("timeout", `${Math.min(this.#limitMs, REQUEST_MS_MAX)}ms`) };
    this.#joiner = joiner;
    this.#directory = directory;
    this.#pair = joiner.isEncrypted ? newKeyPair(new SystemRandom()) : undefined;
  }

  /**
   * Resolves once the directory holds a node, with undefined unless this run created it. Prints each new reason for waiting,
   * and rejects if waiting cannot help.
   */
  async complete(): Promise<Joined | undefined> {
    // An unusable directory must fail at once, not when a quorum returns. One that another command holds can be waited for.
    try {
      const lock = await this.#directory.claim();
      if (lock === undefined) return undefined;
      await lock.release();
    } catch (error) {
      if (!(error instanceof ProgramError && error.code === "in_use")) throw error;
    }
    let shown = "";
    for await (const _ of ticks({ everyMs: RETRY_MS, forMs: this.#limitMs })) {
      if (await this.#directory.holdsNode()) {
        await pause(OTHER_COMMAND_MS);
        return undefined;
      }
      const down = this.#down;
      const outcome = await this.#attempt().catch(obstacleOf);
      if (typeof outcome !== "string") return { plan: outcome, isReplacement: this.#isReplacement };
      // The attempt could not observe the member, which may therefore have run meanwhile.
      if (this.#down === down) this.#down = undefined;
      if (outcome !== shown) print(this.#run, { note: `kvadm: waiting: ${outcome}\n` });
      shown = outcome;
    }
    const message = `timed out while waiting: ${shown}\nrepeat the command to continue`;
    throw new ProgramError(message, { reason: "notApplied", code: "timeout" });
  }

  /** Returns the plan of the node that it has created, or what it is waiting for. */
  async #attempt(): Promise<NodePlan | string> {
    const run = this.#run;
    const { keyFile } = await accessOf(run);
    if (run.args.flag("wait-for-key") && keyFile !== undefined && !existsSync(keyFile[1]))
      return `there is no admin key in ${keyFile[1]} yet; provide it, or for a new cluster ${BOOTSTRAP_HELP}`;
    return withClient(run, async (client) => {
      const polled = await pollMembers(client, timeoutOf(run)).catch((error: unknown) =>
        hasCode(error, "unavailable") ? undefined : Promise.reject(error),
      );
      if (polled === undefined) return silenceOf(client);
      if (!hasMajority(polled))
        return `${outageOf(polled) ?? "no quorum"}; start the missing members, or if a majority is permanently lost, see kvadm recover --help`;
      // The directory stays unlocked until here, so that an operator can restore into it.
      await using lock = await this.#directory.claim();
      if (lock === undefined) return "another command has created the directory";
      const outcome = await this.#nextStep(client, polled);
      if (typeof outcome !== "string") await this.#directory.create(outcome);
      return outcome;
    });
  }

  async #nextStep(client: Client, polled: readonly PolledMember[]): Promise<NodePlan | string> {
    const [run, pair, { step, isEncrypted }] = [this.#run, this.#pair, this.#joiner];
    let view = await client.operator.members();
    const change = async (next: MemberStep): Promise<void> => {
      view = await client.operator.changeMembers({ epoch: view.membership.epoch, step: next });
    };
    const old = memberNamed(view.membership, step.name);
    if (old !== undefined) {
      const seen = polled.find((one) => one.name === step.name && isRunning(one));
      if (seen !== undefined) throw running(old, seen.reachedBy && `${seen.reachedBy} is connected to it`);
      refuseOther(old, step);
    }
    await refuseUnreachable(step, view.membership.members, isEncrypted);
    // An unusable CA must stop the command before the membership changes.
    this.#inheritance ??= await (run.args.flag("own-settings")
      ? certificateOnly(run, step, isEncrypted)
      : inheritanceOf(run, client, step, isEncrypted));
    // For an existing member this changes nothing, but the reply shows whether it has run.
    if (old?.role !== "voter") await change({ ...step, ...(pair && { key: pair.publicKey }) });
    const member = memberOfView(view, step.name);
    if (pair === undefined ? old !== undefined : !hasKey(member, pair.publicKey)) {
      if (pair === undefined || member.role === "voter" || member.incarnation.length > 0)
        return this.#remove(member, () => change({ kind: "remove", name: step.name }));
      await change({ kind: "update", name: step.name, key: pair.publicKey });
    }
    return this.#planOf(client, view, this.#inheritance);
  }

  async #remove(member: Member, remove: () => Promise<void>): Promise<string> {
    const { id, name } = member;
    const { lostAfterMs } = this.#joiner;
    const doubt = await whyMayBeRunning(member);
    if (doubt !== undefined) return doubt;
    const nowMs = performance.now();
    this.#down = { id, sinceMs: this.#down?.id === id ? this.#down.sinceMs : nowMs };
    if (nowMs - this.#down.sinceMs < lostAfterMs)
      return `${name} is down, and will be replaced unless it restarts within ${showDuration(lostAfterMs)}`;
    await remove();
    this.#isReplacement = true;
    return `the lost ${name} was removed, and will be added again`;
  }

  async #planOf(
    client: Client,
    view: MembersView,
    { notes, warnings, ...given }: Inheritance,
  ): Promise<NodePlan> {
    await retireInitialMemberFiles(this.#run, client, view, ".");
    for (const note of notes) print(this.#run, { note: `kvadm: ${note}\n` });
    for (const warning of warnings) warn(this.#run, warning);
    return { ...joinPlan(view, memberOfView(view, this.#joiner.step.name), this.#pair), ...given };
  }
}

/**
 * Undefined if no node can be running at the member's address. Otherwise the reason to wait for DNS, which may still have the
 * previous machine. Rejects with a ProgramError if the port is taken, or if the address is another machine's IP address.
 */
export async function whyMayBeRunning(
  member: Pick<Member, "name" | "address">,
  lookup = systemLookup("both"),
): Promise<string | undefined> {
  const { name, address } = member;
  const { host, port } = address;
  const found = await ipsOf(host, lookup);
  const isHere = found.length > 0 && found.every((ip) => isLoopback({ host: ip, port }) || isOwnAddress(ip));
  if (!isHere) {
    const why = `${host} ${isIP(host) === 0 ? "does not resolve to" : "is not an address of"} this machine, so ${name} may be running elsewhere`;
    const message = `${why}; if it is permanently lost, run kvadm member remove ${name}`;
    if (isIP(host) === 0) return message;
    throw new ProgramError(message, { reason: "unsafe", code: "elsewhere" });
  }
  if (await isPortHeld(address, found)) throw running(member, "a process on this machine holds its port");
  return undefined;
}

function running(
  { name, address }: Pick<Member, "name" | "address">,
  evidence = "it responds",
): ProgramError {
  const message = `${name} is still running at ${formatEndpoint(address)} (${evidence}), so it was not replaced: stop it first, or choose another name`;
  return new ProgramError(message, { reason: "unsafe", code: "running" });
}

/** A member that refuses the key must not look lost, or the operator may restore a backup over a working cluster. */
function silenceOf({ contacts }: Client): string {
  const refusing = contacts.find(({ obstacle }) => obstacle?.kind === "refusal");
  if (refusing !== undefined) return `${refusing.endpoint} ${refusing.obstacle?.text}`;
  return (
    "no member responds at the endpoints; start the members and check the network. If a majority is permanently lost, " +
    `salvage any surviving directory with kvadm recover, or else restore a backup: ${BOOTSTRAP_HELP}`
  );
}

/** The message of an error that may pass. `unsafe` means that too few members are reachable for the change. */
function obstacleOf(error: unknown): string {
  if (error instanceof ProgramError && ["unknown_host", "in_use"].includes(error.code)) return error.message;
  if (!(error instanceof KvdError)) throw error;
  const { retryable, outcome, code } = error.failure;
  if (retryable || outcome === "unknown" || code === "unsafe") return error.message;
  if (code === "condition_failed") return "another membership change came first";
  throw error;
}
