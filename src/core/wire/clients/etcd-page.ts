// Keys and events in etcd's encoding. The node encodes them so that the gateway can forward them without parsing.

import protobuf from "protobufjs/minimal.js";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { KeyRecord } from "../../kv/key-record.ts";
import { etcdLeaseId } from "../../kv/lease-id.ts";
import { encodeBody, encodeLentBody } from "../payload.ts";
import type { EtcdPage, EventItem, RangeItem } from "../reply-messages.ts";

/** Tags in etcd.proto: of `RangeResponse.kvs` and `DeleteRangeResponse.prev_kvs`, of an `Event`, and of a `KeyValue`. */
const [KVS_TAG, PREV_KVS_TAG] = [0x12, 0x1a];
const EVENT_TAG = { type: 0x08, kv: 0x12, prevKv: 0x1a };
const TAG = { key: 0x0a, create: 0x10, mod: 0x18, version: 0x20, value: 0x2a, lease: 0x30 };
const DELETE = 1;
const DELIMITED = 2;

/** A key change: the fields that the gateway matches watches on, and the encoded event. */
export interface EtcdChange {
  readonly key: Uint8Array;
  readonly revision: number;
  readonly isPut: boolean;
  /** The fields `type` and `kv` of an `Event`, with their tags. */
  readonly event: Uint8Array;
  /** The `prev_kv` field. Empty if the previous record did not exist, was not requested or is not retained. */
  readonly previous: Uint8Array;
}

/** A large `kvs` is lent (`lent-bytes.ts`). */
export function etcdPage(items: readonly RangeItem[]): EtcdPage {
  const kvs = encodeLentBody({ encode: writeItems }, items);
  return { kvs, count: items.length, lastKey: items.at(-1)?.key ?? EMPTY_BYTES };
}

/** Turns the `kvs` of a page, in place, into the field `prev_kvs` of a `DeleteRangeResponse`. */
export function asPrevKvs(kvs: Uint8Array): Uint8Array {
  for (const reader = new protobuf.Reader(kvs); reader.pos < reader.len; reader.skip(1).skipType(DELIMITED))
    kvs[reader.pos] = PREV_KVS_TAG;
  return kvs;
}

export function etcdChanges(events: readonly EventItem[]): Uint8Array {
  return encodeBody({ encode: writeEvents }, events);
}

/** Splits the reader's remaining bytes, as written by `etcdChanges`, into views. */
export function readEtcdChanges(reader: protobuf.Reader): EtcdChange[] {
  const changes: EtcdChange[] = [];
  while (reader.pos < reader.len) {
    const [key, revision, event, previous] = [
      reader.bytes(),
      reader.double(),
      reader.bytes(),
      reader.bytes(),
    ];
    changes.push({ key, revision, isPut: event[0] !== EVENT_TAG.type, event, previous });
  }
  return changes;
}

function writeItems(items: readonly RangeItem[], writer: protobuf.Writer): protobuf.Writer {
  for (const { key, record } of items) writeRecord(writer.uint32(KVS_TAG), key, record);
  return writer;
}

function writeEvents(events: readonly EventItem[], writer: protobuf.Writer): protobuf.Writer {
  for (const { key, revision, record, previous } of events) {
    writer.bytes(key).double(revision).fork();
    if (record !== undefined) writeRecord(writer.uint32(EVENT_TAG.kv), key, record);
    else {
      writer.uint32(EVENT_TAG.type).uint32(DELETE).uint32(EVENT_TAG.kv).fork();
      writer.uint32(TAG.key).bytes(key).uint32(TAG.mod).int64(revision).ldelim();
    }
    writer.ldelim().fork();
    if (previous !== undefined) writeRecord(writer.uint32(EVENT_TAG.prevKv), key, previous);
    writer.ldelim();
  }
  return writer;
}

function writeRecord(writer: protobuf.Writer, key: Uint8Array, record: KeyRecord): void {
  writer.fork().uint32(TAG.key).bytes(key);
  writer.uint32(TAG.create).int64(record.createRevision).uint32(TAG.mod).int64(record.modRevision);
  writer.uint32(TAG.version).int64(record.version);
  if (record.value.length > 0) writer.uint32(TAG.value).bytes(record.value);
  if (record.leaseId !== 0) writeBigint(writer.uint32(TAG.lease), etcdLeaseId(record));
  writer.ldelim();
}

/** Writes all 64 bits of an integer, whether it is signed or not. */
export function writeBigint(writer: protobuf.Writer, value: bigint): protobuf.Writer {
  const [low, high] = [Number(BigInt.asUintN(32, value)), Number(BigInt.asUintN(32, value >> 32n))];
  return writer.uint64({ low, high, unsigned: true });
}
