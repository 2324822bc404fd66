import { dirname } from "node:path";
import type { Client } from "../../../client/client.ts";
import { EMPTY_BYTES, equalBytes } from "../../../core/base/bytes.ts";
import { localError, ProgramError, usageError } from "../../../core/base/program-error.ts";
import { formatEndpoint } from "../../../core/base/text/endpoint-text.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import type { MemberStep, MembersView } from "../../../core/wire/member-messages.ts";
import { isSameAddress } from "../../../node/runtime/base/roster.ts";
import { memberNamed } from "../../../node/runtime/members/next-membership.ts";
import { joinPlan, newKeyPair, nodeFileName } from "../../../node/settings/cluster-secrets.ts";
import { formatNodeFile, type NodePlan, plannedMember } from "../../../node/settings/node-file.ts";
import { outputFile } from "../../../system/files/output-file.ts";
import { WholeFile } from "../../../system/files/whole-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { SystemRandom } from "../../../system/io/system-random.ts";
import { changeMembers, memberOfView } from "../../../tools/members/change.ts";
import { pollMembers } from "../../../tools/monitor/poll.ts";
import type { Run } from "../../shared/program/command.ts";
import { print, printResult, warn } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { isEncrypted } from "../../shared/session/cluster-access.ts";
import { timeoutOf } from "../../shared/session/session.ts";
import { earlierPlanIn } from "../../shared/settings/new-node.ts";
import { differs } from "../../shared/syntax/if-missing.ts";
import { type LockCheck, withCommandLock } from "../command-lock.ts";
import { refuseDiscardedSecret } from "../secrets/printed-secret.ts";
import { otherSecretAt, setAside } from "../secrets/replaced-file.ts";
import { inheritanceOf } from "./inheritance.ts";
import { retireInitialMemberFiles } from "./initial-member-files.ts";
import { becomes, type MemberResult, resultOf, told } from "./member-result.ts";
import { refuseUnbound, refuseUnreachable } from "./reachability.ts";

export type AddStep = Extract<MemberStep, { kind: "add" }>;

/**
 * Adds a member if it is missing, and writes its node file. That file is the only copy of the member's private key, so a
 * rerun reuses it. A new key is generated only if the file is lost and the node has never run.
 */
export async function addAndWriteFile(run: Run, client: Client, step: AddStep): Promise<void> {
  const path = pathOf(run, step, await isEncrypted(run));
  if (run.args.flag("dry-run")) return add(run, client, { step, path }, () => undefined);
  // Overlapping runs would each register a key, and the file could end up with one that was replaced.
  return withCommandLock(run, client, `member ${step.name}`, (checkLock) =>
    add(run, client, { step, path }, checkLock),
  );
}

async function add(
  run: Run,
  client: Client,
  { step, path }: { readonly step: AddStep; readonly path: string },
  checkLock: LockCheck,
): Promise<void> {
  const [dryRun, ifMissing] = [run.args.flag("dry-run"), run.args.flag("if-missing")];
  const fresh = (await isEncrypted(run)) ? newKeyPair(new SystemRandom()) : undefined;
  const before = await client.operator.members();
  const existing = memberNamed(before.membership, step.name);
  if (existing !== undefined && ifMissing) {
    refuseOther(existing, step);
    if (existing.role === "voter") return printResult(run, unchanged(before, existing, null));
  }
  if (path === "-" && !dryRun)
    refuseDiscardedSecret(run, `the node file of ${step.name}`, "save it with --out FILE");
  const others = path === "-" ? [] : await otherNodesAt(run, outputFile(path).path, step.name);
  // An unusable CA must stop the command before the membership changes.
  const { notes, warnings, ...given } = await inheritanceOf(run, client, step, fresh !== undefined);
  await refuseUnreachable(step, before.membership.members, fresh !== undefined);
  await refuseUnbound(run, before.membership.members);
  checkLock();
  const view = await changeMembers(client.operator, {
    step: { ...step, ...(fresh && { key: fresh.publicKey }) },
    dryRun,
  });
  const member = memberOfView(view, step.name);
  if (!dryRun) await retireInitialMemberFiles(run, client, view, dirname(path));
  const isInUse = existing !== undefined && (await hasRun(run, client, member));
  const earlier = earlierPlanOf(path, view, member);
  if (isInUse && ifMissing)
    return printResult(
      run,
      view.shutOut ? shutOut(view, member, earlier ? path : null) : unchanged(view, member, null),
    );
  if (member.role === "voter") throw inUse(`${step.name} is already a voter`, "votes");
  if (dryRun) return printResult(run, resultOf(view, { step, dryRun }));
  if (ifMissing && earlier !== undefined && !lacksPartOf(earlier, given))
    return printResult(run, unchanged(view, member, path));
  const pair = earlier?.keys?.pairs[0] ?? fresh;
  const isLost = pair !== undefined && !hasKey(member, pair.publicKey);
  if (isLost && isInUse) throw inUse(`${step.name} has already run`, "has_run");
  checkLock();
  await setAside(run, others);
  for (const warning of warnings) warn(run, warning);
  if (!isLost)
    return writeNodeFile(run, path, { ...earlier, ...joinPlan(view, member, pair), ...given }, notes);
  // The epoch makes this fail if the node has since been promoted to voter.
  const updated = await client.operator.changeMembers({
    step: { kind: "update", name: step.name, key: pair.publicKey },
    epoch: view.membership.epoch,
  });
  checkLock();
  print(run, {
    note: `kvadm: ${step.name} has a new key. A node created from its earlier file cannot become a voter and will soon be rejected: install the new file there, and restart kvd\n`,
  });
  await writeNodeFile(run, path, { ...joinPlan(updated, member, pair), ...given }, notes);
}

function otherNodesAt(run: Run, path: string, name: string): Promise<readonly string[]> {
  return otherSecretAt(run, path, `a node file of ${name}`, () => {
    const plan = earlierPlanIn(path);
    return plan !== undefined && (plan.keys === undefined || plannedMember(plan).name === name);
  });
}

function pathOf({ args }: Run, step: AddStep, isSecret: boolean): string {
  if (args.has("out") && args.has("file")) throw usageError("--out and --file are aliases; specify only one");
  return (
    args.optionalText("out") ??
    args.optionalText("file") ??
    (isSecret ? nodeFileName(step) : `${step.name}.join`)
  );
}

/** Throws a ProgramError if the member's address or role differs from the step's. */
export function refuseOther({ name, address, role }: Member, step: AddStep): void {
  const [own, named] = [formatEndpoint(address), formatEndpoint(step.address)];
  if (own !== named)
    throw differs(
      `${name} is a member at ${own}, not at ${named}: if it has moved, run kvadm member update ${name} ${named}`,
    );
  if (step.vote && role === "learner")
    throw differs(`${name} is a learner: add --learner, or run kvadm member promote ${name}`);
  if (!step.vote && role !== "learner")
    throw differs(`${name} is a member, but not a learner: omit --learner`);
}

/** The leader reports the disk of any node that has ever connected, unless it is unencrypted. */
async function hasRun(run: Run, client: Client, { name, role, incarnation }: Member): Promise<boolean> {
  if (role === "voter" || incarnation.length > 0) return true;
  const polled = (await pollMembers(client, timeoutOf(run))).find((one) => one.name === name);
  return (polled?.status?.applied ?? 0) > 1 || (polled?.copy ?? polled?.reachedBy) !== undefined;
}

function shutOut(view: MembersView, member: Member, file: string | null): Result {
  const { kind, json } = unchanged(view, member, file);
  const remedy =
    `if it was created from an earlier node file, copy ${file ?? "the newest one"} to /etc/kvd/ on its machine, and restart kvd there ` +
    `(without the package: stop it, and run kvd init FILE --data-dir DIR --if-missing)${file === null ? "; if that file is lost, remove the member and add it again" : ""}`;
  return {
    kind,
    json: { ...json, remedy },
    text: `${member.name} is already a member, but is not connected with its present key\n${remedy}\n`,
  };
}

function inUse(why: string, code: string): ProgramError {
  const message = `${why}, so its directory cannot be created again; replace it if its disk is lost, or add --if-missing to leave it unchanged`;
  return new ProgramError(message, { reason: "unsafe", code });
}

export function hasKey(member: Member, key: Uint8Array | undefined): boolean {
  return equalBytes(member.key ?? EMPTY_BYTES, key ?? EMPTY_BYTES);
}

/** Returns the plan at `path` if it still matches this member. */
function earlierPlanOf(path: string, { clusterId }: MembersView, member: Member): NodePlan | undefined {
  const plan = earlierPlanIn(path);
  if (plan?.node !== member.id || !equalBytes(plan.clusterId, clusterId)) return undefined;
  const isThere = isSameAddress(plannedMember(plan).address, member.address);
  return isThere && hasKey(member, plan.keys?.pairs[0]?.publicKey) ? plan : undefined;
}

function lacksPartOf(plan: NodePlan, given: Pick<NodePlan, "tls" | "inherited">): boolean {
  return (["tls", "inherited"] as const).some(
    (part) => plan[part] === undefined && given[part] !== undefined,
  );
}

function unchanged({ membership }: MembersView, member: Member, file: string | null): MemberResult {
  return {
    kind: "member_added",
    json: { ...told(member), epoch: membership.epoch, file, changed: false },
    text: `${member.name} is already a member${file === null ? "" : `; next, start it with ${file}`}\n`,
  };
}

async function writeNodeFile(
  run: Run,
  path: string,
  plan: NodePlan,
  notes: readonly string[],
): Promise<void> {
  const member = plannedMember(plan);
  const text = formatNodeFile(plan, new SystemCrypto());
  const isSecret = plan.keys !== undefined;
  if (path === "-") return print(run, text);
  try {
    await WholeFile.save(path, Buffer.from(text), true, isSecret ? 0o600 : 0o644);
  } catch (error) {
    const code = ((error as Error).cause as NodeJS.ErrnoException | undefined)?.code ?? "unknown error";
    const message = `${member.name} is a member, but '${path}' cannot be written: ${code}; repeat the command with another --out`;
    throw localError("file", message, error);
  }
  const init = isSecret ? `kvd init ${path}` : `kvd init --join ${path}`;
  printResult(run, {
    kind: "member_added",
    json: { ...told(member), epoch: plan.joined?.epoch, file: path, changed: true },
    text: [
      `${member.name} is a non-voting member, ${becomes(member)}\n`,
      isSecret ? `next, copy ${path} to /etc/kvd/ on its machine, and start kvd there\n` : "",
      `${isSecret ? "without the package" : "next, on its machine"}: ${init} --data-dir DIR, then kvd start\n`,
      notes.map((note) => ({ note: `kvadm: ${note}\n` })),
    ],
  });
}
