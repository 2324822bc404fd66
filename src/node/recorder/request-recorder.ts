import type { GroupId } from "../../core/base/ids.ts";
import type { Clock } from "../../core/base/seams.ts";
import type { LinkId } from "../../core/transport/service.ts";
import { decodeCommand } from "../../core/wire/commands/command-codec.ts";
import type { ReplyBody } from "../../core/wire/reply-messages.ts";
import type { Request } from "../../core/wire/request-messages.ts";
import type { AnswerObserver } from "../runtime/base/node-recorder.ts";
import { type CommandFields, commandFields, commandsIn, printableKey } from "./command-fields.ts";
import type { Sighting, TapeRecords } from "./records.ts";
import { Sample } from "./sample.ts";
import type { Tape } from "./tape.ts";

const PLAIN_KEY_BYTES_MAX = 128;

export interface RequestRecorderDeps {
  readonly clock: Clock;
  readonly tape: Tape<TapeRecords["requests"]>;
  readonly hashOf: (key: Uint8Array) => string;
  readonly hasPlainKeys: boolean;
}

interface RequestFields extends CommandFields {
  readonly kind: string;
  /** The key whose current state the response may reveal. */
  readonly key?: Uint8Array | undefined;
}

/** Records a sample of client requests and their responses. */
export class RequestRecorder {
  readonly #deps: RequestRecorderDeps;
  readonly #sample = new Sample();
  readonly #nameOf: (key: Uint8Array) => string;
  #calls = 0;

  constructor(deps: RequestRecorderDeps) {
    this.#deps = deps;
    this.#nameOf = deps.hasPlainKeys
      ? (key) => printableKey(key.subarray(0, PLAIN_KEY_BYTES_MAX))
      : deps.hashOf;
  }

  tick(nowMs: number): void {
    this.#sample.tick(nowMs);
  }

  onRequest(group: GroupId, link: LinkId, request: Request): AnswerObserver | undefined {
    return this.#sample.takes(request) ? this.#record(group, link, this.#askedIn(request)) : undefined;
  }

  /** The requests and keys in a batch, if it is sampled. */
  commandsIn(batch: Uint8Array): CommandFields | undefined {
    return this.#sample.takesBatch(batch) ? commandFields(commandsIn(batch) ?? [], this.#nameOf) : undefined;
  }

  #record(group: GroupId, link: LinkId, { kind, key, keys, requests }: RequestFields): AnswerObserver {
    const { clock, tape, hashOf, hasPlainKeys } = this.#deps;
    const call = ++this.#calls;
    const hash = key && (hasPlainKeys ? hashOf(key) : keys[0]);
    tape.add({
      type: "request",
      group,
      nowMs: clock.nowMs(),
      wallMs: clock.wallMs(),
      call,
      link,
      kind,
      keys,
      requests,
    });
    return (body) => {
      const error = body.kind === "failure" ? `${body.failure.code} (${body.failure.outcome})` : undefined;
      const sighting = hash === undefined ? undefined : sightingIn(body, hash);
      tape.add({
        type: "answer",
        group,
        nowMs: clock.nowMs(),
        wallMs: clock.wallMs(),
        call,
        error,
        sighting,
      });
    };
  }

  #askedIn(request: Request): RequestFields {
    const command = request.kind === "mutate" ? decodeCommand(request.command) : undefined;
    if (typeof command === "object") {
      const { operation } = command;
      const key = "key" in operation ? operation.key : undefined;
      return { kind: operation.kind, key, ...commandFields([command], this.#nameOf) };
    }
    const key = "key" in request ? request.key : "start" in request ? request.start : undefined;
    const keys = key === undefined ? [] : [this.#nameOf(key)];
    const isCurrent =
      request.kind === "get" &&
      request.consistency.level === "linearizable" &&
      request.revision === undefined;
    return { kind: request.kind, key: isCurrent ? key : undefined, requests: [], keys };
  }
}

const ABSENT = { version: 0, createRevision: 0 };

function sightingIn(body: ReplyBody, key: string): Sighting | undefined {
  const isRepeated = body.kind === "result" && body.repeated === true;
  const seen = (
    revision: number,
    { version, createRevision }: typeof ABSENT,
    isChange: boolean,
  ): Sighting => {
    return { key, revision, version, createRevision, isChange, isRepeated };
  };
  if (body.kind === "record") return seen(body.record?.modRevision ?? 0, body.record ?? ABSENT, false);
  if (body.kind !== "result") return undefined;
  const { result } = body;
  switch (result.kind) {
    case "put":
      return seen(result.revision, result, true);
    case "modify":
      return seen(result.modRevision, result, result.changed);
    case "delete":
      return seen(result.deleted ? result.revision : 0, ABSENT, result.deleted);
    default:
      return undefined;
  }
}
