import { ROOT_GROUP } from "../../core/base/ids.ts";
import { decodeCommand } from "../../core/wire/commands/command-codec.ts";
import type { Reply } from "../../core/wire/reply-messages.ts";
import type { Consistency, Request } from "../../core/wire/request-messages.ts";
import type { ClientListener, SentRequest } from "../oracles/client-tap.ts";
import type { ShardedCluster } from "./cluster.ts";

/** Checks the result of each write, and the freshness of each read in its group, even if the client has stopped waiting. */
export class ShardAnswers implements ClientListener {
  readonly #cluster: ShardedCluster;

  constructor(cluster: ShardedCluster) {
    this.#cluster = cluster;
  }

  onRequest(request: Request): SentRequest {
    const { ledger } = this.#cluster;
    const command = request.kind === "mutate" ? decodeCommand(request.command) : undefined;
    if (typeof command === "object") ledger.onSent(command);
    const { watermark } = ledger.logOf(request.group ?? ROOT_GROUP);
    if (!("consistency" in request) || request.consistency.level === "linearizable")
      return { request, watermark };
    return { request, watermark, clocks: this.#cluster.oracleOf(ROOT_GROUP).bounds.readings() };
  }

  onReply(asked: SentRequest, reply: Reply): void {
    const { request } = asked;
    const { body } = reply;
    if (body.kind === "failure") return;
    if (request.kind === "get" || request.kind === "range" || request.kind === "history")
      this.#checkRead(asked, request.consistency, reply);
    if (request.kind !== "mutate" || body.kind !== "result") return;
    const command = decodeCommand(request.command);
    if (typeof command !== "string") this.#cluster.ledger.checkAnswer(command.identity, body.result);
  }

  #checkRead(asked: SentRequest, consistency: Consistency, reply: Reply): void {
    const { group = ROOT_GROUP } = asked.request;
    // Only the root group's replies have a watermark.
    const applied =
      group === ROOT_GROUP ? reply.applied : this.#cluster.ledger.logOf(group).watermarkAt(reply.revision);
    this.#cluster.oracleOf(group).freshness.check(asked, consistency, { ...reply, applied });
  }
}
