import { etcdError } from "../../../system/etcd-protocol/errors.ts";
import { Queue, unlock } from "./queue.ts";
import type { EtcdApi, Service } from "./service.ts";

export function lockService(api: EtcdApi): Service<"Lock"> {
  return {
    async Lock({ name, lease }, call) {
      const { key, revision } = await new Queue(name, api, call).win(lease);
      return { header: call.header(revision), key };
    },

    async Unlock({ key }, call) {
      if (key.length === 0) throw etcdError("emptyKey");
      return { header: call.header(await unlock(key, call)) };
    },
  };
}
