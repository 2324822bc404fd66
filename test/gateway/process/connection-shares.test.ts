import t from "tap";
import { CLIENT_BYTES, SHARED_BYTES_MAX } from "../../../src/core/admission/gateway-memory.ts";
import { connectionShares } from "../../../src/gateway/process/connection-shares.ts";
import type { GatewayProcessSetup } from "../../../src/node/daemon/gateway-messages.ts";

const listen = { host: "127.0.0.1", port: 1 };
const etcd = { listen, metricsListen: listen } as GatewayProcessSetup["etcd"];
const http = { listen } as GatewayProcessSetup["http"];

t.test("the ports share the descriptors, and the etcd listener gets most of them", async (t) => {
  t.strictSame(connectionShares({ etcd, http }, 65_536), { metrics: 256, etcd: 8192, http: 16_384 });
  t.strictSame(connectionShares({ etcd, http }, 1024), { metrics: 58, etcd: 761, http: 109 });
  t.strictSame(connectionShares({ etcd: undefined, http }, 1024), { metrics: 0, etcd: 0, http: 928 });
  t.strictSame(connectionShares({ etcd, http }, 64), { metrics: 4, etcd: 4, http: 4 });
});

t.test("the connections of one port leave a quarter of the memory", async (t) => {
  for (const tls of [undefined, {}]) {
    const shares = connectionShares({ etcd: { tls }, http: { tls } } as never);
    const tlsBytes = tls ? CLIENT_BYTES.tls : 0;
    t.ok(shares.http * (CLIENT_BYTES.httpConnection + tlsBytes) <= 0.75 * SHARED_BYTES_MAX);
    t.ok(shares.etcd * (CLIENT_BYTES.etcdConnection + tlsBytes) <= 0.75 * SHARED_BYTES_MAX);
  }
});
