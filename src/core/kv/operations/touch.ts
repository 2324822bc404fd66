import { failure } from "../../base/errors.ts";
import { keyAccess } from "../access/key-access.ts";
import { fence, flag, key, ttl } from "../arguments/fields.ts";
import { keyText } from "../key-text.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

/** Sets a key's TTL, starting now. The record does not change, so it does not increment the revision. */
export const touch = operation({
  kind: "touch",
  type: 7,
  admission: "queued",
  fields: { key: key(1), ttlMs: ttl(2) },
  options: { fence: fence(3) },
  // False if the key does not exist or has expired.
  result: { touched: flag(20) },
  access: ({ key }) => [keyAccess("write", key)],
  expiringKeys: ({ key }) => [key],
  valueCost: READS_NO_VALUE,
  apply({ key, ttlMs }, draft) {
    const { expiries, timeMs } = draft;
    const expiry = expiries.of(keyText(key));
    if (expiry?.kind === "lease") {
      const message = `the key belongs to lease ${expiry.leaseId}: renew the lease, or put the key again`;
      return { kind: "failure", failure: failure("bad_value", "not_applied", message) };
    }
    const isOver = expiry !== undefined && expiry.expiresMs <= timeMs;
    const touched = !isOver && draft.head(key) !== undefined;
    if (touched) draft.touch(key, draft.ttlStartMs + ttlMs);
    return { kind: "result", result: { kind: "touch", revision: draft.revision, touched } };
  },
});
