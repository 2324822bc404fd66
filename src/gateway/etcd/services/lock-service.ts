import { etcdError } from "../../../system/etcd-protocol/errors.ts";
import { win } from "./queue.ts";
import type { EtcdApi, Service } from "./service.ts";

export function lockService(api: EtcdApi): Service<"Lock"> {
  return {
    async Lock({ name, lease }, call) {
      const { key, revision } = await win({ name, lease }, api, call);
      return { header: call.header(revision), key };
    },

    async Unlock({ key }, call) {
      if (key.length === 0) throw etcdError("emptyKey");
      const { revision } = await call.port.execute({ kind: "delete", key, previous: false });
      return { header: call.header(revision) };
    },
  };
}
