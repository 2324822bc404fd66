import { present } from "../../core/base/assert.ts";
import { Acceptor } from "../../core/paxos/acceptor.ts";
import { BallotCeiling } from "../../core/paxos/ballot-ceiling.ts";
import { Election } from "../../core/paxos/leader/election.ts";
import { FailureDetector } from "../../core/paxos/leader/failure-detector.ts";
import { Followers } from "../../core/paxos/leader/followers.ts";
import { HandOver, TakeOver } from "../../core/paxos/leader/hand-over.ts";
import { HeartbeatPace } from "../../core/paxos/leader/heartbeat-pace.ts";
import { Heartbeats } from "../../core/paxos/leader/heartbeats.ts";
import { Leadership } from "../../core/paxos/leader/leadership.ts";
import { LeaderLease, LeaseGrants } from "../../core/paxos/leader/lease.ts";
import { MembershipChange } from "../../core/paxos/leader/membership-change.ts";
import { Overlap } from "../../core/paxos/leader/overlap.ts";
import { PhaseOne } from "../../core/paxos/leader/phase-one.ts";
import { PhaseTwo } from "../../core/paxos/leader/phase-two.ts";
import { Proposer } from "../../core/paxos/leader/proposer.ts";
import { ReadIndex } from "../../core/paxos/leader/read-index.ts";
import { RemoteRead } from "../../core/paxos/leader/remote-read.ts";
import { Repair } from "../../core/paxos/leader/repair.ts";
import { WriteAge } from "../../core/paxos/leader/write-age.ts";
import { CatchUp } from "../../core/paxos/log/catch-up.ts";
import { ChainDigest, DigestRing } from "../../core/paxos/log/digest.ts";
import { Learner } from "../../core/paxos/log/learner.ts";
import { Log } from "../../core/paxos/log/log.ts";
import { LogTail } from "../../core/paxos/log/log-tail.ts";
import { PageWindow } from "../../core/paxos/log/page-window.ts";
import { SlotSet } from "../../core/paxos/log/slot-set.ts";
import { Truncation } from "../../core/paxos/log/truncation.ts";
import { Configuration } from "../../core/paxos/membership/configuration.ts";
import { QuorumSystem } from "../../core/paxos/membership/quorum.ts";
import { Outbox } from "../../core/paxos/outbox.ts";
import { Peers } from "../../core/paxos/peers.ts";
import type { Replica } from "../../core/paxos/replica.ts";

/** The classes in a replica. They use `private _name` fields, because `#name` fields cannot be copied. */
const CLASSES = new Map<string, { readonly prototype: object }>(
  Object.entries({
    Object,
    Array,
    Map,
    Set,
    Float64Array,
    Uint32Array,
    Acceptor,
    BallotCeiling,
    CatchUp,
    Configuration,
    DigestRing,
    Election,
    FailureDetector,
    Followers,
    HandOver,
    TakeOver,
    HeartbeatPace,
    Heartbeats,
    Leadership,
    Learner,
    LeaseGrants,
    LeaderLease,
    LogTail,
    Log,
    MembershipChange,
    Outbox,
    PageWindow,
    Peers,
    Overlap,
    PhaseOne,
    PhaseTwo,
    Proposer,
    QuorumSystem,
    ReadIndex,
    RemoteRead,
    Repair,
    SlotSet,
    Truncation,
    WriteAge,
  }),
);
const NAMES = new Map([...CLASSES].map(([name, { prototype }]) => [prototype, name]));

/** A larger replica, such as one far ahead of its disk, would stall the node while it is copied. */
const OBJECTS_MAX = 20_000;

/** The fields of a replica as JSON-like data. Each is a primitive, bytes, or an `Image`. */
export type Checkpoint = Readonly<Record<string, unknown>>;

type Image =
  | { readonly of: string; readonly fields: Checkpoint }
  | { readonly of: string; readonly items: readonly unknown[] }
  /** A reference to an earlier object, numbered in order of first appearance. */
  | { readonly seen: number }
  /** A function or other stateless value. A new replica has an equivalent at the same path. */
  | { readonly isStateless: true };

/** Copies the whole state of a replica between two steps; undefined when it is too large. */
export function checkpointOf(replica: Replica): Checkpoint | undefined {
  const numbers = new Map<object, number>();
  const imageOf = (value: unknown): unknown => {
    if (typeof value === "function") return { isStateless: true } satisfies Image;
    return isComposite(value) ? objectImage(value) : value;
  };
  const objectImage = (object: object): Image | undefined => {
    if (object instanceof ChainDigest) return { isStateless: true };
    const seen = numbers.get(object);
    if (seen !== undefined) return { seen };
    if (numbers.size === OBJECTS_MAX) return undefined;
    numbers.set(object, numbers.size);
    const of = NAMES.get(Object.getPrototypeOf(object)) ?? object.constructor.name;
    if (Symbol.iterator in object) return { of, items: [...(object as Iterable<unknown>)].map(imageOf) };
    return { of, fields: mapFields(object, imageOf) };
  };
  const checkpoint = mapFields(replica, imageOf);
  return numbers.size < OBJECTS_MAX ? checkpoint : undefined;
}

/** Restores a checkpoint into a new replica. Throws if the checkpoint comes from a version with different classes. */
export function restore(replica: Replica, checkpoint: Checkpoint): void {
  const objects: object[] = [];
  const fieldsOf = (fields: Checkpoint, fresh: unknown): Checkpoint =>
    mapFields(fields, (field, name) => revive(field, Reflect.get(Object(fresh), name)));
  const revive = (value: unknown, fresh?: unknown): unknown => {
    if (!isComposite(value)) return value;
    const image = value as Image;
    if ("isStateless" in image)
      return present(fresh, "a new replica has every function that a checkpoint leaves out");
    if ("seen" in image) return objects[image.seen];
    const { prototype } = present(
      CLASSES.get(image.of),
      `the checkpoint refers to an unknown class ${image.of}`,
    );
    const object: object = Object.create(prototype);
    const number = objects.push(object) - 1;
    if ("fields" in image) return Object.assign(object, fieldsOf(image.fields, fresh));
    const items = image.items.map((item) => revive(item));
    objects[number] = image.of === "Array" ? items : Reflect.construct(prototype.constructor, [items]);
    return objects[number];
  };
  Object.assign(replica, fieldsOf(checkpoint, replica));
}

export function isComposite(value: unknown): value is object {
  return typeof value === "object" && value !== null && !(value instanceof Uint8Array);
}

function mapFields(object: object, map: (value: unknown, name: string) => unknown): Checkpoint {
  const mapped: Record<string, unknown> = {};
  for (const name in object) mapped[name] = map((object as Checkpoint)[name], name);
  return mapped;
}
