import { equalBytes } from "../../core/base/bytes.ts";
import type { ErrorCode, Failure } from "../../core/base/errors.ts";
import { type Slot, slot } from "../../core/base/ids.ts";
import { TXN_KEYS_MAX } from "../../core/base/limits.ts";
import type { RequestId } from "../../core/calls/request-id.ts";
import type { Batch, Command, Result } from "../../core/kv/command.ts";
import { keyText } from "../../core/kv/key-text.ts";
import { encodeOperation } from "../../core/wire/commands/operation-codec.ts";
import type { Reply } from "../../core/wire/reply-messages.ts";
import { SHORTENED_STEP_KEYS_MIN } from "../../node/runtime/writes/deletes.ts";
import { Compactions } from "./compaction.ts";
import { equalData } from "./equal-data.ts";
import type { MetaHistory, Execution as ModelExecution } from "./reference/model.ts";
import { demand } from "./violation.ts";

/** Errors that can only result from executing an operation. */
export const EXECUTED_REFUSALS: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  "condition_failed",
  "bad_value",
  "lease_not_found",
  "lease_exists",
  "principal_exists",
  "principal_not_found",
]);

export type Execution = Pick<ModelExecution, "slot" | "command"> & {
  readonly outcome: { readonly kind: string };
};

/** The executions below `watermark`, by their position in the log. */
interface ExecutionLog extends MetaHistory {
  readonly executions: ReadonlyMap<Slot, readonly Execution[]>;
}

type Id = Pick<RequestId, "client" | "sequence">;

/** One principal's requests and responses under a request id. */
interface Sender {
  readonly payloads: Uint8Array[];
  /** The execution whose outcome the principal received. */
  answeredFrom: Execution | undefined;
  /** The error code that reported the request as not applied. */
  deniedWith: ErrorCode | undefined;
}

/** The history of one request id. */
interface Use {
  readonly name: string;
  /** Keyed by principal. An empty name means an unencrypted link. */
  readonly senders: Map<string, Sender>;
  readonly executions: Execution[];
}

/**
 * Verifies write responses against the log (I3, I20, I21). The same request id from different principals counts as
 * separate requests. This class uses its own record of senders, not the principal recorded in the log.
 */
export class Changes {
  readonly compactions: Compactions;
  readonly #model: ExecutionLog;
  readonly #uses = new Map<string, Use>();
  /** The highest sequence that a principal has acknowledged, by principal and client. */
  readonly #acknowledged = new Map<string, number>();
  /** The executions of the slots below this one are in `#uses`. */
  #watermark = 1;

  constructor(model: ExecutionLog) {
    this.#model = model;
    this.compactions = new Compactions(model);
  }

  onSent({ identity, payload }: Command, principal: string): void {
    const { payloads } = this.#senderOf(identity, principal);
    if (!payloads.some((sent) => equalBytes(sent, payload))) payloads.push(payload);
    const client = `${principal} ${keyText(identity.client)}`;
    this.#acknowledged.set(client, Math.max(this.#acknowledged.get(client) ?? 0, identity.acknowledged));
  }

  /** Checks that every command was sent by a client, except for leader-generated commands. */
  onChosen(at: Slot, batch: Batch): void {
    for (const command of batch.commands) {
      const [{ identity, operation }, payload] = [command, sentPayload(command)];
      const { name, senders } = this.#useOf(identity);
      if (operation.kind === "compact")
        this.compactions.onChosen(operation, batch.stampMs, senders.size === 0);
      if (senders.size === 0 && operation.kind === "compact") continue;
      // A leader records its own clock jumps.
      if (senders.size === 0 && operation.kind === "audit-note") continue;
      // An encrypted cluster's first batch makes the bootstrap principal an admin.
      const isFirst = this.#model.metaAt(at).timeMs === 0;
      if (senders.size === 0 && operation.kind === "principal-create" && isFirst) continue;
      demand(
        senders.values().some(({ payloads }) => payloads.some((sent) => equalBytes(sent, payload))),
        "I3 every chosen command comes from a client",
        () =>
          `slot ${at} holds ${name}, which ${senders.size === 0 ? "no client sent" : "differs from what its client sent"}`,
      );
    }
  }

  onResult(command: Command, principal: string, reply: Reply, result: Result): void {
    const execution = this.#source(command, principal, { kind: "result", result });
    demand(
      reply.applied > execution.slot,
      "I21 an answered change is applied",
      () => `a change is in slot ${execution.slot}, but was answered at watermark ${reply.applied}`,
    );
  }

  /** Called when a node rejects an attempt. */
  onFailure(command: Command, principal: string, refusal: Failure): void {
    const { identity } = command;
    const { code, conflict } = refusal;
    if (EXECUTED_REFUSALS.has(code)) this.#source(command, principal, { kind: "failure", code, conflict });
    if (code === "expired") this.onCallFailed(identity, principal, refusal);
    if (code !== "sequence_reused" && code !== "acknowledged") return;
    const isOwnDoing =
      code === "sequence_reused"
        ? this.#senderOf(identity, principal).payloads.length > 1
        : identity.sequence <= (this.#acknowledged.get(`${principal} ${keyText(identity.client)}`) ?? 0);
    demand(
      isOwnDoing,
      "I20 no request is refused for that of another principal",
      () => `${this.#useOf(identity).name} was rejected for '${principal}' with ${code}`,
    );
  }

  /** Records a failed request. After `not_applied`, its caller must not send the request again. */
  onCallFailed(id: Id, principal: string, { code, outcome }: Failure): void {
    // This failure concerns a reused sequence number, so it says nothing about the first command with that number.
    if (outcome !== "not_applied" || code === "sequence_reused") return;
    this.#senderOf(id, principal).deniedWith = code;
    this.#catchUp();
    checkExecutions(this.#useOf(id));
  }

  /** Checks the slots chosen after the last response. */
  finish(): void {
    this.#catchUp();
  }

  /** Finds the execution that produced a response. */
  #source({ identity, payload }: Command, principal: string, told: unknown): Execution {
    this.#catchUp();
    const { name, senders, executions } = this.#useOf(identity);
    const sender = this.#senderOf(identity, principal);
    const what = (): string => `${name} of '${principal}' was answered with ${JSON.stringify(told)}`;
    const same = executions.filter(({ command }) => equalBytes(sentPayload(command), payload));
    demand(same.length > 0, "I20 an answered request was executed", () => `${what()}, but was not executed`);
    const matching = same.filter(({ outcome }) => equalData(told, outcome));
    demand(
      matching.length > 0,
      "I20 an answer matches its execution",
      () => `${what()}, but its execution gave ${JSON.stringify(same.map(({ outcome }) => outcome))}`,
    );
    const others = [...senders.values()].filter((other) => other !== sender);
    const own = matching.find((execution) => others.every(({ answeredFrom }) => answeredFrom !== execution));
    demand(
      own !== undefined,
      "I20 a result goes only to its own principal",
      () => `${what()}, which another principal also received`,
    );
    sender.answeredFrom = own;
    return own;
  }

  #catchUp(): void {
    for (; this.#watermark < this.#model.watermark; this.#watermark++) {
      for (const execution of this.#model.executions.get(slot(this.#watermark)) ?? []) {
        const use = this.#useOf(execution.command.identity);
        use.executions.push(execution);
        checkExecutions(use);
      }
    }
  }

  #useOf({ client, sequence }: Id): Use {
    return this.#uses.getOrInsertComputed(`${keyText(client)}:${sequence}`, () => {
      const name = `request ${sequence} of client ${client.subarray(0, 4).toHex()}`;
      return { name, senders: new Map(), executions: [] };
    });
  }

  #senderOf(id: Id, principal: string): Sender {
    const make = (): Sender => ({ payloads: [], answeredFrom: undefined, deniedWith: undefined });
    return this.#useOf(id).senders.getOrInsertComputed(principal, make);
  }
}

/** The client's original payload, before the leader capped a compaction for a backup, or shortened the default steps of a delete. */
function sentPayload({ operation, payload }: Command): Uint8Array {
  if (operation.kind === "clear-range" && operation.stepKeys >= SHORTENED_STEP_KEYS_MIN)
    return encodeOperation({ ...operation, stepKeys: TXN_KEYS_MAX });
  const revision = operation.kind === "compact" ? operation.wanted : undefined;
  return revision === undefined ? payload : encodeOperation({ kind: "compact", revision });
}

/** An id executes at most once per sender, and has no effect for a sender that received `not_applied`. */
function checkExecutions({ name, senders, executions }: Use): void {
  if (senders.size === 0) return;
  const slots = (): string => executions.map((execution) => execution.slot).join(" and ");
  demand(
    executions.length <= senders.size,
    "I20 a request is executed once",
    () => `${name} was executed in slots ${slots()}`,
  );
  const denials = [...senders.values()].flatMap(({ deniedWith }) => deniedWith ?? []);
  const expired = denials.filter((code) => code === "expired");
  demand(
    executions.length <= senders.size - expired.length,
    "I20 an expired request is never executed",
    () => `${name} was executed in slot ${slots()}, but was reported as expired`,
  );
  demand(
    executions.filter(({ outcome }) => outcome.kind === "result").length <= senders.size - denials.length,
    "I20 not applied means not applied",
    () =>
      `${name} took effect in slot ${slots()}, but its caller was told: ${denials.join(", ")}, not applied`,
  );
}
