import { once } from "node:events";
import { request as httpRequest, type IncomingMessage } from "node:http";
import { connect, type OutgoingHttpHeaders } from "node:http2";
import type { Test } from "tap";
import { Intake } from "../../../../src/core/admission/intake.ts";
import type { Timers } from "../../../../src/core/base/seams.ts";
import { Callers } from "../../../../src/gateway/etcd/server/callers.ts";
import { Calls } from "../../../../src/gateway/etcd/server/calls.ts";
import { FirstRevision } from "../../../../src/gateway/etcd/server/first-revision.ts";
import { Listener } from "../../../../src/gateway/etcd/server/listener.ts";
import { LocalNode } from "../../../../src/gateway/etcd/server/local-node.ts";
import { ServedHosts } from "../../../../src/gateway/etcd/server/served-hosts.ts";
import type { EtcdCall, Services } from "../../../../src/gateway/etcd/services/service.ts";
import type { NodePort } from "../../../../src/gateway/port/node-port.ts";
import type { NodeView } from "../../../../src/node/daemon/gateway-messages.ts";
import type { TlsPair } from "../../../../src/system/certificates/trust.ts";
import { EtcdError } from "../../../../src/system/etcd-protocol/errors.ts";
import { GrpcClient } from "../../../../src/system/etcd-protocol/grpc-client.ts";
import { systemLookup } from "../../../../src/system/io/system-lookup.ts";
import { SystemTimers } from "../../../../src/system/io/system-timers.ts";
import { freePorts } from "../../../../src/tools/dev/ports.ts";
import { until } from "../../../framework/until.ts";

export const PUT = "/etcdserverpb.KV/Put";
const text = (bytes: Uint8Array | undefined): string => Buffer.from(bytes ?? []).toString();

/** A listener in this process, with fake services, a clock that the test sets, and clients for both transports. */
export async function openEtcdApi(
  t: Test,
  {
    hasKeys = false,
    connectionsMax = 999,
    hasLeader = true,
    tls = undefined as TlsPair | undefined,
    hosts = undefined as string[] | undefined,
  } = {},
) {
  const world = {
    nowMs: 0,
    hasLeader,
    ageMs: Number.NEGATIVE_INFINITY as number | undefined,
    sent: 0,
    surplus: 0,
    isLeftBehind: false,
    principals: undefined as NodeView["principals"],
    calls: [] as EtcdCall[],
    faults: [] as unknown[],
    refused: [] as string[],
  };
  const contend = async (_: unknown, call: EtcdCall) => {
    world.calls.push(call);
    await once(call.signal, "abort");
    return {};
  };
  const services: Services = {
    Lock: { Lock: contend },
    Election: { Campaign: contend },
    KV: {
      Range: async ({ limit }) => ({ kvs: [{ value: new Uint8Array(limit * 2 ** 20) }] }),
      Put: async ({ key, value, lease }, call) => {
        world.calls.push(call);
        if (text(key) === "wait") await once(call.signal, "abort");
        if (text(key) === "bug") throw new TypeError("a secret");
        if (text(key) === "refuse") throw new EtcdError("NotFound", "100% é\n");
        return { header: call.header(7), prevKv: { key, value, lease } };
      },
    },
    Auth: { Authenticate: async () => ({}) },
    Lease: {
      async *LeaseKeepAlive(requests) {
        for await (const { ID } of requests) yield { ID, TTL: 5 };
      },
    },
    Watch: {
      async *Watch(requests, call) {
        world.calls.push(call);
        for await (const { createRequest } of requests) {
          yield { created: true, watchId: createRequest?.watchId };
          for (; text(createRequest?.key) === "flood"; world.sent++)
            yield { events: [{ kv: { value: new Uint8Array(2 ** 20) } }] };
        }
        if (!call.signal.aborted) await once(call.signal, "abort");
      },
    },
  };
  const clock = { nowMs: () => world.nowMs, wallMs: () => Date.now() + world.nowMs };
  const pending = new Set<{ delayMs: number; action: () => void }>();
  const timers: Timers = Object.assign(new SystemTimers(), {
    after(delayMs: number, action: () => void) {
      const timer = { delayMs, action };
      pending.add(timer);
      return { cancel: () => void pending.delete(timer) };
    },
  });
  const status = { id: 1, clusterId: new Uint8Array(32), ballot: "2.1", role: "leader", revision: 1 };
  const node = new LocalNode(
    async () =>
      ({
        status: { ...status, serving: world.hasLeader },
        principalsAgeMs: world.ageMs,
        isLeftBehind: world.isLeftBehind,
        principals: world.principals,
      }) as NodeView,
    clock,
  );
  await node.look();
  const address = { host: "127.0.0.1", port: (await freePorts(1, "tcp"))[0]! };
  const port: NodePort = {
    with: () => port,
    read: () => Promise.reject(new Error("no leader")),
  } as unknown as NodePort;
  const callers = new Callers({ port, clock, timers }, node, { hasKeys });
  const intake = new Intake(timers);
  const calls = new Calls({
    services,
    callers,
    node,
    firstRevision: new FirstRevision(port, node),
    port,
    clock,
    intake,
    onFault: (error) => world.faults.push(error),
  });
  const listener = new Listener(
    tls,
    { clock, timers },
    {
      connectionsMax,
      onRefused: (host, reason) => world.refused.push(`${host} ${reason}`),
      onSurplus: () => world.surplus++,
      calls,
      intake,
      version: "3.5.30",
      healthProblem: async () => undefined,
      metrics: () => Promise.reject(new Error("frozen")),
    },
  );
  const served = new ServedHosts(hosts, {
    lookup: systemLookup("both"),
    timers: { after: () => ({ cancel() {} }) },
    log() {},
  });
  await served.refresh();
  await listener.listen(hosts ? { ...address, host: "0.0.0.0" } : address, served.serves);
  const url = `http://${address.host}:${address.port}`;
  const etcd = new GrpcClient(url);
  const session = connect(url).on("error", () => {});
  t.teardown(() => {
    etcd.close();
    session.destroy();
    listener.close();
    callers.close();
  });
  const metric = (name: string) =>
    new Map<string, number>([...calls.statusMetrics, ...listener.statusMetrics]).get(`etcd_${name}`);
  return {
    ...{ services, port, world, node, calls, intake, listener, etcd, session, address, url, metric, pending },
    /** Sends bytes as they are, and leaves the stream open unless `isWhole`. Resolves to `CODE MESSAGE`. */
    raw: (bytes: Uint8Array, headers: OutgoingHttpHeaders = {}, isWhole = false): Promise<string> => {
      const stream = session.request({
        ":method": "POST",
        ":path": PUT,
        "content-type": "application/grpc",
        ...headers,
      });
      stream.on("error", () => {}).resume();
      if (isWhole) stream.end(bytes);
      else stream.write(bytes);
      return new Promise((resolve) => {
        const onHeaders = (got: NodeJS.Dict<unknown>): void => {
          if (got["grpc-status"] === undefined) return;
          resolve(`${got["grpc-status"]} ${got["grpc-message"] ?? ""}`);
          stream.close();
        };
        stream.on("response", onHeaders).on("trailers", onHeaders);
      });
    },
    post: async (path: string, body: string, headers = {}): Promise<IncomingMessage> => {
      const sent = httpRequest(`${url}${path}`, { method: "POST", headers, agent: false });
      return (await once(sent.on("error", () => {}).end(body), "response"))[0];
    },
    isIdle: () =>
      until("no call is left", async () => metric("open_calls") === 0 && metric("held_bytes") === 0),
  };
}

export async function answerOf(response: Promise<IncomingMessage>): Promise<string> {
  return `${(await response).statusCode} ${(await (await response).toArray()).join("")}`;
}
