import { is, when } from "../../../core/calls/lock-queue.ts";
import type { TxnStep } from "../../../core/kv/arguments/operation-parts.ts";
import { leaseIdsOf } from "../../../core/kv/lease-id.ts";
import { EtcdError, etcdError } from "../../../system/etcd-protocol/errors.ts";
import type { LeaderKey } from "../../../system/etcd-protocol/messages.generated.ts";
import { keyValueOf, leaseOrNew, queueOf, win } from "./queue.ts";
import type { EtcdApi, EtcdCall, Service } from "./service.ts";

/** etcd's Election service. Candidates queue under the election name, and the first is the leader. */
export function electionService(api: EtcdApi): Service<"Election"> {
  return {
    async Campaign(request, call) {
      const { key, token, lease, revision } = await win(request, api, call);
      return { header: call.header(revision), leader: { name: request.name, key, rev: token, lease } };
    },

    async Proclaim({ leader, value }, call) {
      // As in etcd, the key moves to the named lease, so that a leader can resume after a restart.
      const lease = leader && (await leaseOrNew(leader.lease, call));
      const lifetime = { kind: "lease", leaseId: leaseIdsOf(lease ?? 0n).leaseId } as const;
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
      const { holder, revision } = await queueOf(name, api, call).holder();
      if (holder === undefined) throw new EtcdError("Unknown", "election: no leader");
      return { header: call.header(revision), kv: keyValueOf(holder) };
    },

    async *Observe({ name }, call) {
      for await (const { holder, revision } of queueOf(name, api, call).holders(call.signal, true))
        if (holder !== undefined) yield { header: call.header(revision), kv: keyValueOf(holder) };
    },
  };
}

/** Runs the step if the leader's key still exists. */
function asLeader(leader: LeaderKey | undefined, call: EtcdCall, step: (key: Uint8Array) => TxnStep) {
  if (leader === undefined) throw new EtcdError("Unknown", '"leader" field must be provided');
  const { key, rev } = leader;
  if (key.length === 0) throw etcdError("emptyKey");
  // Revision 0 would match a missing key, whereas the maximum revision never matches.
  const token = rev > 0 && Number.isSafeInteger(rev) ? rev : Number.MAX_SAFE_INTEGER;
  return call.port.execute({ kind: "txn", ...when([is(key, "create-revision", token)], step(key)) });
}
