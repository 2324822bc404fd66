import { type GroupId, ROOT_GROUP } from "../../core/base/ids.ts";
import { CHUNK_BYTES_MAX } from "../../core/base/limits.ts";
import type { Clock, Crypto } from "../../core/base/seams.ts";
import type { Replica } from "../../core/paxos/replica.ts";
import type { LinkId } from "../../core/transport/service.ts";
import type { Request } from "../../core/wire/request-messages.ts";
import type { Log } from "../runtime/base/log.ts";
import type { AnswerObserver, NodeRecorder, ReplicaArguments } from "../runtime/base/node-recorder.ts";
import type { Identity } from "../storage/storage.ts";
import {
  type ByTape,
  CAPTURE_VERSION,
  type Capture,
  captureTime,
  PAGE,
  type RecorderHead,
} from "./capture.ts";
import { hashedKey } from "./command-fields.ts";
import { RecordedReplica } from "./recorded-replica.ts";
import type { TapeRecords } from "./records.ts";
import { RequestRecorder } from "./request-recorder.ts";
import { type Block, Tape } from "./tape.ts";

/** The fraction of memory reserved for requests. */
const REQUESTS_SHARE = 1 / 4;
const CHECKPOINT_STEPS = 16_384;

export interface RecorderSettings {
  readonly bytes: number;
  readonly keys: RecorderHead["keys"];
  /** The maximum number of steps between a group's checkpoints. */
  readonly checkpointSteps?: number;
}

export interface RecorderDeps {
  readonly identity: Identity;
  /** Program and version. */
  readonly writer: string;
  readonly clock: Clock;
  readonly crypto: Pick<Crypto, "crc32" | "hmac">;
}

/** Records a node's recent activity in bounded memory: all steps, log events, and a sample of requests. */
export class Recorder implements NodeRecorder {
  readonly #deps: RecorderDeps;
  readonly #keys: RecorderHead["keys"];
  readonly #checkpointSteps: number;
  readonly #protocolTape: Tape<TapeRecords["protocol"]>;
  readonly #requestTape: Tape<TapeRecords["requests"]>;
  readonly #requests: RequestRecorder;
  readonly #groups = new Set<GroupId>();
  /** Its membership includes every node. */
  #firstGroup: Replica | undefined;
  #nextPage: number = PAGE.firstBlock;

  constructor({ bytes, keys, checkpointSteps = CHECKPOINT_STEPS }: RecorderSettings, deps: RecorderDeps) {
    const { clock, crypto, identity, writer } = deps;
    const tapeDeps = { crypto, nextPage: () => this.#nextPage++ };
    this.#deps = deps;
    this.#keys = keys;
    this.#checkpointSteps = checkpointSteps;
    this.#protocolTape = new Tape(bytes * (1 - REQUESTS_SHARE), tapeDeps);
    this.#requestTape = new Tape(bytes * REQUESTS_SHARE, tapeDeps);
    this.#requests = new RequestRecorder({
      clock,
      tape: this.#requestTape,
      hashOf: (key) => hashedKey(key, identity.clusterId, crypto),
      hasPlainKeys: keys === "plain",
    });
    this.log("info", "started", { writer });
  }

  openReplica(group: GroupId, ...made: ReplicaArguments): Replica {
    const replica = new RecordedReplica(
      {
        group,
        clock: this.#deps.clock,
        tape: this.#protocolTape,
        requests: this.#requests,
        checkpointSteps: this.#checkpointSteps,
      },
      made,
    );
    this.#groups.add(group);
    if (group === ROOT_GROUP) this.#firstGroup = replica;
    return replica;
  }

  onRequest(group: GroupId, link: LinkId, request: Request): AnswerObserver | undefined {
    return this.#requests.onRequest(group, link, request);
  }

  readonly log: Log = (_level, kind, fields) => {
    // A rejection reason may contain a key prefix.
    const detail = kind === "request_forbidden" ? "" : JSON.stringify(fields);
    this.#protocolTape.add({ type: "event", nowMs: this.#deps.clock.nowMs(), kind, detail });
  };

  /** A block is valid only until the next record. */
  page(number: number): Uint8Array | undefined {
    if (number === PAGE.head) return jsonBytes(this.#head());
    if (number === PAGE.index) return jsonBytes(this.#mapBlocks(({ bytes, ...entry }) => entry));
    const block = [...this.#protocolTape.blocks, ...this.#requestTape.blocks].find(
      ({ page }) => page === number,
    );
    return block !== undefined && block.bytes.length <= CHUNK_BYTES_MAX ? block.bytes : undefined;
  }

  /** The full recording, timestamped with this node's wall clock. Valid only until the next record. */
  capture(): Capture {
    const head = this.#head();
    const part = { head, readAtMs: head.wallMs, blocks: this.#mapBlocks(({ bytes }) => bytes) };
    const fromMs = captureTime(part, this.#protocolTape.blocks[0]?.fromMs ?? head.nowMs);
    return { fromMs, toMs: head.wallMs, group: ROOT_GROUP, keys: {}, parts: [part], missing: [] };
  }

  #head(): RecorderHead {
    const { identity, writer, clock } = this.#deps;
    const known = [
      ...(identity.joined ?? identity.genesis).members,
      ...(this.#firstGroup?.membership.members ?? []),
    ];
    const members = Object.fromEntries(known.map(({ id, name }) => [id, name]));
    return {
      version: CAPTURE_VERSION,
      writer,
      node: members[identity.node] ?? `node ${identity.node}`,
      startCount: identity.startCount,
      members,
      keys: this.#keys,
      groups: [...this.#groups],
      nowMs: clock.nowMs(),
      wallMs: clock.wallMs(),
    };
  }

  #mapBlocks<Item>(map: (block: Block) => Item): ByTape<Item> {
    return { protocol: this.#protocolTape.blocks.map(map), requests: this.#requestTape.blocks.map(map) };
  }
}

function jsonBytes(value: object): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}
