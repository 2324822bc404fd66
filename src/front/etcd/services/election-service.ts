import type { TxnDo } from "../../../client/arguments/txn.ts";
import { throughOutages } from "../../../client/calls/outages.ts";
import type { TxnReply } from "../../../client/replies.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import { EtcdError, etcdError } from "../../../system/etcd-protocol/errors.ts";
import { keyValueOf } from "../../../system/etcd-protocol/key-value.ts";
import type { LeaderKey } from "../../../system/etcd-protocol/messages.generated.ts";
import { Queue } from "./queue.ts";
import type { Door, DoorCall, Service } from "./service.ts";

/** etcd's elections. The candidates queue under the election's name, and the first in the queue leads. */
export function electionService(door: Door): Service<"Election"> {
  return {
    async Campaign({ name, lease: named, value }, call) {
      const { key, createRevision, lease, revision } = await new Queue(name, door, call).win(named, value);
      return {
        header: call.header(revision),
        leader: { name, key, rev: createRevision, lease },
      };
    },

    async Proclaim({ leader, value }, call) {
      const { succeeded, revision } = await asLeader(leader, call, (key) => ({
        put: key,
        value,
        keepTtl: true,
      }));
      if (!succeeded) throw new EtcdError("Unknown", "election: not leader");
      return { header: call.header(revision) };
    },

    async Resign({ leader }, call) {
      const { revision } = await asLeader(leader, call, (key) => ({ delete: key }));
      return { header: call.header(revision) };
    },

    async Leader({ name }, call) {
      const { item, revision } = await new Queue(name, door, call).first();
      if (item === undefined) throw new EtcdError("Unknown", "election: no leader");
      return { header: call.header(revision), kv: keyValueOf(item.key, item.record) };
    },

    async *Observe({ name }, call) {
      const queue = new Queue(name, door, call);
      while (!call.signal.aborted) {
        const { item, revision } = await throughOutages(() => queue.first(), door.timers, call.signal);
        if (item !== undefined)
          yield { header: call.header(revision), kv: keyValueOf(item.key, item.record) };
        // In an empty queue, the first key that arrives leads.
        let leader = item?.key;
        for await (const change of queue.changes(
          leader ? { key: leader } : { prefix: queue.prefix },
          revision,
        )) {
          leader ??= change.key;
          if (!equalBytes(change.key, leader)) continue;
          if (change.kind === "delete") break;
          yield { header: call.header(change.revision), kv: keyValueOf(change.key, change.record) };
        }
      }
    },
  };
}

/** Runs the step if the leader's key still exists. */
function asLeader(
  leader: LeaderKey | undefined,
  call: DoorCall,
  step: (key: Uint8Array) => TxnDo,
): Promise<TxnReply> {
  if (leader === undefined) throw new EtcdError("Unknown", '"leader" field must be provided');
  const { key, rev } = leader;
  if (key.length === 0) throw etcdError("emptyKey");
  const isHeld = [
    { key, exists: true },
    { key, createRevision: rev },
  ];
  return call.client.txn({ if: isHeld, do: [step(key)] }, call.options);
}
