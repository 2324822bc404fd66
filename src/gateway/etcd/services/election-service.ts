import { equalBytes } from "../../../core/base/bytes.ts";
import { throughOutages } from "../../../core/calls/outages.ts";
import type { TxnStep } from "../../../core/kv/arguments/operation-parts.ts";
import { decode } from "../../../system/etcd-protocol/codec.ts";
import { EtcdError, etcdError } from "../../../system/etcd-protocol/errors.ts";
import type { LeaderKey } from "../../../system/etcd-protocol/messages.generated.ts";
import { ifCreatedAt, Queue } from "./queue.ts";
import type { EtcdApi, EtcdCall, Service } from "./service.ts";

/** etcd's Election service. Candidates queue under the election name, and the first is the leader. */
export function electionService(api: EtcdApi): Service<"Election"> {
  return {
    async Campaign({ name, lease: named, value }, call) {
      const { key, createRevision, lease, revision } = await new Queue(name, api, call).win(named, value);
      return {
        header: call.header(revision),
        leader: { name, key, rev: createRevision, lease },
      };
    },

    async Proclaim({ leader, value }, call) {
      const lifetime = { kind: "kept", newTtlMs: 0 } as const;
      const put = (key: Uint8Array): TxnStep => ({ kind: "put", key, value, previous: false, lifetime });
      const { succeeded, revision } = await asLeader(leader, call, put);
      if (!succeeded) throw new EtcdError("Unknown", "election: not leader");
      return { header: call.header(revision) };
    },

    async Resign({ leader }, call) {
      const { revision } = await asLeader(leader, call, (key) => ({ kind: "delete", key, previous: false }));
      return { header: call.header(revision) };
    },

    async Leader({ name }, call) {
      const { kv, revision } = await new Queue(name, api, call).first();
      if (kv === undefined) throw new EtcdError("Unknown", "election: no leader");
      return { header: call.header(revision), kv };
    },

    async *Observe({ name }, call) {
      const queue = new Queue(name, api, call);
      while (!call.signal.aborted) {
        const { kv, revision } = await throughOutages(() => queue.first(), api.timers, call.signal);
        if (kv !== undefined) yield { header: call.header(revision), kv };
        // If the queue is empty, the first key added becomes the leader.
        let leader = kv?.key;
        for await (const change of queue.changes(leader, revision)) {
          leader ??= change.key;
          if (!equalBytes(change.key, leader)) continue;
          if (!change.isPut) break;
          yield { header: call.header(change.revision), kv: decode("Event", change.event).kv };
        }
      }
    },
  };
}

/** Runs the step if the leader's key still exists. */
function asLeader(leader: LeaderKey | undefined, call: EtcdCall, step: (key: Uint8Array) => TxnStep) {
  if (leader === undefined) throw new EtcdError("Unknown", '"leader" field must be provided');
  const { key, rev } = leader;
  if (key.length === 0) throw etcdError("emptyKey");
  // Revision 0 would match a missing key, whereas the maximum revision never matches.
  return call.port.execute(
    ifCreatedAt(key, rev > 0 && Number.isSafeInteger(rev) ? rev : Number.MAX_SAFE_INTEGER, step(key)),
  );
}
