import type { Client } from "../../../../client/client.ts";
import { ProgramError } from "../../../../core/base/program-error.ts";
import type { Member } from "../../../../core/paxos/membership/membership.ts";
import { SystemRandom } from "../../../../system/io/system-random.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { Result } from "../../../shared/program/result.ts";
import { withClient } from "../../../shared/session/session.ts";
import { type LockCheck, withCommandLock } from "../../command-lock.ts";

/** `kvadm cluster rotate-key`. */
export const rotateKeyCommand: Command = {
  usage: "rotate-key",
  describe: "rotate the cluster key",
  details: "Replaces the key on all running members. The old key stops working.",
  examples: [["$0 cluster rotate-key", "rotate after removing a machine whose disk may be exposed"]],
  run: rotateKey,
};

function rotateKey(run: Run): Promise<Result> {
  return withClient(run, (client) =>
    withCommandLock(run, client, "the cluster key", (checkLock) => rotate(client, checkLock)),
  );
}

/** Each of three steps completes on all members before the next, so any two members always accept each other's key. */
async function rotate(client: Client, checkLock: LockCheck): Promise<Result> {
  const { members } = (await client.operator.members()).membership;
  const key = new SystemRandom().bytes(32);
  for (const kind of ["add-cluster-key", "use-cluster-key", "keep-cluster-key"] as const) {
    checkLock();
    const asked = members.map(({ address }) => client.operator.changeKeys(address, { kind, key }));
    const answers = await Promise.allSettled(asked);
    const failed = answers.flatMap((answer, index) =>
      answer.status === "rejected" ? [`${members[index]?.name}: ${messageOf(answer.reason)}`] : [],
    );
    if (failed.length > 0) throw interruptedRotation(failed);
    await refuseNewMembers(client, members);
  }
  const names = members.map(({ name }) => name);
  return {
    kind: "cluster_key_rotated",
    json: { members: names, changed: true },
    text: `${names.join(", ")} have a new cluster key and no longer accept the old one\n`,
  };
}

/** A new member's file has the keys that the leader had when it was added, so the next step could cut it off. */
async function refuseNewMembers(client: Client, known: readonly Member[]): Promise<void> {
  const { members } = (await client.operator.members()).membership;
  const added = members.filter(({ id }) => known.every((one) => one.id !== id));
  if (added.length > 0) throw interruptedRotation(added.map(({ name }) => `${name}: it was added meanwhile`));
}

function interruptedRotation(failed: readonly string[]): ProgramError {
  const message =
    `some members missed a step, so the old cluster key is still accepted: ${failed.join("; ")}. ` +
    "Repeat the command once all of them are reachable, or after removing those that are permanently lost. " +
    "If a running member is cut off, see 'Members have different cluster keys' in docs/guides/repair-node.md";
  return new ProgramError(message, { reason: "negative", code: "unreached" });
}

function messageOf(reason: unknown): string {
  return reason instanceof Error ? reason.message : String(reason);
}
