import type { ClientSystem } from "../../client/calls/links.ts";
import { unreachable } from "../../core/base/assert.ts";
import { KvdError } from "../../core/base/errors.ts";
import type { Address } from "../../core/base/seams.ts";
import { Writer } from "../../core/calls/writer.ts";
import type { Operation } from "../../core/kv/command.ts";
import { invalidReason } from "../../core/kv/command.ts";
import type { ReplyBody } from "../../core/wire/reply-messages.ts";
import type { Request } from "../../core/wire/request-messages.ts";
import type { NodeStatus } from "../../core/wire/status-messages.ts";
import { linearizableGet, type NodeCall, NodeClient } from "../node-client.ts";
import { asRefusal } from "../workload/retries.ts";
import type { Answer } from "./chi-world.ts";
import type { Question } from "./script.ts";

/** A write may still execute for this long after the caller times out. */
const REPEATABLE_BEYOND_MS = 10_000;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Sends a script's requests to one node. The node forwards those that it cannot answer itself. */
export class NodeCaller {
  readonly #client: NodeClient;
  readonly #writer: Writer;

  /** Takes ownership of `deps.network`. */
  constructor(address: Address, deps: ClientSystem) {
    this.#client = new NodeClient(address, deps);
    this.#writer = new Writer(deps.random.bytes(16), this.#client.time, deps.clock);
  }

  /** Does not reject if the node returns an error or does not respond. */
  async ask(question: Question, timeoutMs: number): Promise<Answer> {
    try {
      const { body, revision } = await this.#client.ask(this.#callFor(question, timeoutMs));
      return answerOf(body, revision);
    } catch (thrown) {
      const { code, outcome, message } = asRefusal(thrown).failure;
      return { kind: "error", code, outcome, message };
    }
  }

  /** Undefined if the node does not respond. */
  async status(timeoutMs: number): Promise<NodeStatus | undefined> {
    const request = (id: number): Request => ({ kind: "status", id });
    try {
      const { body } = await this.#client.ask({ request, timeoutMs });
      return body.kind === "status" ? body.status : undefined;
    } catch (thrown) {
      if (!(thrown instanceof KvdError)) throw thrown;
      return undefined;
    }
  }

  /** Resolves when the leadership transfer to the named node succeeds or fails. */
  async handOver(to: string, timeoutMs: number): Promise<void> {
    const request: NodeCall["request"] = (id, remainingMs) => ({
      kind: "hand-over",
      id,
      timeoutMs: remainingMs,
      to,
    });
    await this.#client.ask({ request, timeoutMs }).catch(asRefusal);
  }

  close(): void {
    this.#client.close();
  }

  #callFor(question: Question, timeoutMs: number): NodeCall {
    const key = encoder.encode(question.key);
    switch (question.kind) {
      case "get":
        return { request: linearizableGet(key), timeoutMs };
      case "set": {
        const value = encoder.encode(question.value);
        return this.#changeCall({ kind: "put", key, value, previous: false }, timeoutMs);
      }
      case "delete":
        return this.#changeCall({ kind: "delete", key, previous: false }, timeoutMs);
      default:
        return unreachable(question);
    }
  }

  #changeCall(operation: Operation, timeoutMs: number): NodeCall {
    const refusal = invalidReason(operation);
    if (refusal !== undefined) throw new KvdError(refusal);
    const mutation = this.#writer.begin(operation, timeoutMs + REPEATABLE_BEYOND_MS, {});
    return {
      changes: true,
      request: (id, remainingMs) => this.#writer.request(mutation, id, remainingMs),
      timeoutMs,
    };
  }
}

function answerOf(body: ReplyBody, revision: number): Answer {
  if (body.kind === "record") {
    if (body.record === undefined) return { kind: "absent", revision };
    return { kind: "value", value: decoder.decode(body.record.value), revision };
  }
  if (body.kind === "result") {
    const { result } = body;
    const isAbsent = result.kind === "delete" && !result.deleted;
    return { kind: isAbsent ? "absent" : "done", revision: result.revision };
  }
  const message = `the node sent an unexpected reply of kind ${body.kind}`;
  return { kind: "error", code: "bad_request", outcome: "unknown", message };
}
