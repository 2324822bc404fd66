import type protobuf from "protobufjs/minimal.js";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { etcdLeaseId } from "../../kv/lease-id.ts";
import { encodeBody } from "../payload.ts";
import type { EtcdPage, RangeItem } from "../reply-messages.ts";

/** The tag of `RangeResponse.kvs` in etcd.proto, and those of a `KeyValue`. */
const TAG = { kvs: 0x12, key: 0x0a, create: 0x10, mod: 0x18, version: 0x20, value: 0x2a, lease: 0x30 };

/** Encodes a page as etcd's clients get it, so that the front passes it on unread. */
export function etcdPage(items: readonly RangeItem[]): EtcdPage {
  const kvs = encodeBody({ encode: writeItems }, items);
  return { kvs, count: items.length, lastKey: items.at(-1)?.key ?? EMPTY_BYTES };
}

function writeItems(items: readonly RangeItem[], writer: protobuf.Writer): protobuf.Writer {
  for (const { key, record } of items) {
    writer.uint32(TAG.kvs).fork().uint32(TAG.key).bytes(key);
    writer.uint32(TAG.create).int64(record.createRevision).uint32(TAG.mod).int64(record.modRevision);
    writer.uint32(TAG.version).int64(record.version);
    if (record.value.length > 0) writer.uint32(TAG.value).bytes(record.value);
    if (record.leaseId !== 0) writeBigint(writer.uint32(TAG.lease), etcdLeaseId(record));
    writer.ldelim();
  }
  return writer;
}

/** Writes all 64 bits of an integer, whether it is signed or not. */
export function writeBigint(writer: protobuf.Writer, value: bigint): protobuf.Writer {
  const [low, high] = [Number(BigInt.asUintN(32, value)), Number(BigInt.asUintN(32, value >> 32n))];
  return writer.uint64({ low, high, unsigned: true });
}
