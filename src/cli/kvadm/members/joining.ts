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

import { isIP } from "node:net";
import type { Client } from "../../../client/client.ts";
import { KvdError } from "../../../core/base/errors.ts";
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
import { pause } from "../../../system/io/system-timers.ts";
import { BindError, openUdpNetwork } from "../../../system/io/udp-network.ts";
import { showDuration } from "../../../system/text/duration.ts";
import { memberOfView } from "../../../tools/members/change.ts";
import { hasMajority, isRunning, outageOf, pollMembers } from "../../../tools/monitor/poll.ts";
import type { Run } from "../../shared/program/command.ts";
import { print } from "../../shared/program/output.ts";
import { isOwnAddress } from "../../shared/session/local-node.ts";
import { namedTimeoutOf, timeoutOf, withClient } from "../../shared/session/session.ts";
import { type AddStep, hasKey, refuseOther } from "./addition.ts";
import { retireFounderFiles } from "./founder-files.ts";
import { type Inheritance, inheritanceOf } from "./inheritance.ts";
import { refuseUnreachable } from "./reachability.ts";

const RETRY_MS = 500;
/** A longer `--timeout` limits the whole command, and must not delay the reason for waiting. */
const REQUEST_MS_MAX = 5_000;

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
  readonly #pair: KeyPair | undefined;
  readonly #limitMs: number;
  #inheritance: Inheritance | undefined;
  /** The member that every attempt since this time has seen down. */
  #down: { readonly id: number; readonly sinceMs: number } | undefined;
  #isReplacement = false;

  constructor(run: Run, joiner: Joiner) {
    this.#limitMs = namedTimeoutOf(run) ?? Number.POSITIVE_INFINITY;
    this.#run = { ...run, args: run.args.with("timeout", `${Math.min(this.#limitMs, REQUEST_MS_MAX)}ms`) };
    this.#joiner = joiner;
    this.#pair = joiner.isEncrypted ? newKeyPair(new SystemRandom()) : undefined;
  }

  /** Resolves once the node is a member, and prints each new reason for waiting. Rejects if waiting cannot help. */
  async complete(): Promise<Joined> {
    const endMs = performance.now() + this.#limitMs;
    for (let shown = ""; ; await pause(RETRY_MS)) {
      const down = this.#down;
      const outcome = await withClient(this.#run, (client) => this.#attempt(client)).catch(obstacleOf);
      if (typeof outcome !== "string") return { plan: outcome, isReplacement: this.#isReplacement };
      // The attempt could not observe the member, which may therefore have run meanwhile.
      if (this.#down === down) this.#down = undefined;
      if (performance.now() >= endMs) {
        const message = `timed out while waiting: ${outcome}\nrepeat the command to continue`;
        throw new ProgramError(message, { reason: "notApplied", code: "timeout" });
      }
      if (outcome !== shown) print(this.#run, { note: `kvadm: waiting: ${outcome}\n` });
      shown = outcome;
    }
  }

  /** Returns the node's plan, or what it is waiting for. */
  async #attempt(client: Client): Promise<NodePlan | string> {
    const [run, pair, { step, isEncrypted }] = [this.#run, this.#pair, this.#joiner];
    const polled = await pollMembers(client, timeoutOf(run));
    if (!hasMajority(polled))
      return `${outageOf(polled) ?? "no quorum"}; start the missing members, or if a majority is permanently lost, see kvadm recover --help`;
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
    this.#inheritance ??= await inheritanceOf(run, client, step, isEncrypted);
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

  async #planOf(client: Client, view: MembersView, { note, ...given }: Inheritance): Promise<NodePlan> {
    await retireFounderFiles(this.#run, client, view, ".");
    if (note !== undefined) print(this.#run, { note: `kvadm: ${note}\n` });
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
  const found = await new Promise<readonly string[]>((resolve) => lookup(host, resolve));
  const isHere = found.length > 0 && found.every((ip) => isLoopback({ host: ip, port }) || isOwnAddress(ip));
  if (!isHere) {
    const why = `${host} ${isIP(host) === 0 ? "does not resolve to" : "is not an address of"} this machine, so ${name} may be running elsewhere`;
    const message = `${why}; if it is permanently lost, run kvadm member remove ${name}`;
    if (isIP(host) === 0) return message;
    throw new ProgramError(message, { reason: "unsafe", code: "elsewhere" });
  }
  for (const ip of found) {
    try {
      (await openUdpNetwork({ host: ip, port })).close();
    } catch (error) {
      if (!(error instanceof BindError)) throw error;
      if (error.code === "EADDRINUSE") throw running(member, "a process on this machine holds its port");
    }
  }
  return undefined;
}

function running(
  { name, address }: Pick<Member, "name" | "address">,
  evidence = "it responds",
): ProgramError {
  const message = `${name} is still running at ${formatEndpoint(address)} (${evidence}), so it was not replaced: stop it first, or choose another name`;
  return new ProgramError(message, { reason: "unsafe", code: "running" });
}

/** The message of an error that may pass. `unsafe` means that too few members are reachable for the change. */
function obstacleOf(error: unknown): string {
  if (error instanceof ProgramError && error.code === "unknown_host") return error.message;
  if (!(error instanceof KvdError)) throw error;
  const { retryable, outcome, code } = error.failure;
  if (retryable || outcome === "unknown" || code === "unsafe") return error.message;
  if (code === "condition_failed") return "another membership change came first";
  throw error;
}
