import t from "tap";
import { keyTagOf, subjectOf } from "../../../../src/core/kv/access/certified.ts";
import { Callers, type CallersOptions, type Peer } from "../../../../src/gateway/etcd/server/callers.ts";

function check(subject: object, clientCert: NonNullable<CallersOptions["clientCert"]>, isAuthEnabled = true) {
  const api = { port: { with: () => undefined }, clock: { nowMs: () => 0 } };
  const node = { listeners: new Set(), table: { isAuthEnabled, rows: () => [] } };
  new Callers(api as never, node as never, { hasKeys: true, clientCert }).checkForJson({ subject } as Peer);
}

t.test("a common name logs nobody in over JSON where etcd refuses that", async (t) => {
  t.throws(() => check({ CN: "root" }, "required"), /over JSON, log in with a password/);
  t.doesNotThrow(() => check({}, "required"));
  t.doesNotThrow(
    () => check(subjectOf("web", keyTagOf(new Uint8Array(32))), "required"),
    "kvadm has issued it",
  );
  t.doesNotThrow(() => check({ CN: "root" }, "optional"));
  t.doesNotThrow(() => check({ CN: "root" }, "required", false));
});
