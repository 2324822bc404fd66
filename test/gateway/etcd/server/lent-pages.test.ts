// Pages in pooled memory, through a real HTTP/2 listener. Whatever the pool lends is overwritten at once, as another request would.
import { once } from "node:events";
import { connect as connectHttp2, constants } from "node:http2";
import { connect } from "node:net";
import { Duplex } from "node:stream";
import { setImmediate } from "node:timers/promises";
import t, { type Test } from "tap";
import { borrowBytes, SPARE_BYTES_MAX } from "../../../../src/core/base/lent-bytes.ts";
import { etcdPage } from "../../../../src/core/wire/clients/etcd-page.ts";
import type { EtcdCall } from "../../../../src/gateway/etcd/services/service.ts";
import { encodeFrame } from "../../../../src/system/etcd-protocol/codec.ts";
import { until } from "../../../framework/until.ts";
import { openEtcdApi } from "./listener-fixture.ts";

const [OWN, FOREIGN] = [0x61, 0x7a];
const VALUE = new Uint8Array(1_000_000).fill(OWN);
const RECORD = { value: VALUE, createRevision: 1, modRevision: 1, version: 1, leaseId: 0 };
const METHODS = ["Range", "RangeStream", "Txn"] as const;
const WINDOW_BYTES = 2 ** 30;

/** Each method answers with `count` pages. A unary response that is counted as large is sent in pieces. */
async function openLists(t: Test, count: number, { values = 2, isCounted = true } = {}) {
  const api = await openEtcdApi(t);
  const lent: Uint8Array[] = [];
  const pages = (call: EtcdCall, length: number): Uint8Array[] =>
    Array.from({ length }, () => {
      const { kvs } = etcdPage(
        Array.from({ length: values }, (_, key) => ({ key: Uint8Array.of(key), record: RECORD })),
      );
      if (isCounted) call.memory.answers.charge(kvs.length);
      lent.push(kvs);
      return kvs;
    });
  Object.assign(api.services.KV ?? {}, {
    Range: async (_: unknown, call: EtcdCall) => ({ encoded: pages(call, count) }),
    Txn: async (_: unknown, call: EtcdCall) => ({
      responses: [{ responseRange: { encoded: pages(call, count) } }, { responsePut: {} }],
    }),
    async *RangeStream(_: unknown, call: EtcdCall) {
      for (let left = count; left > 0; left--) yield { rangeResponse: { encoded: pages(call, 1) } };
    },
  });
  /** Empties the pool, and returns how many of the pages were in it. */
  const overwriteSpare = (): number => {
    const length = lent[0]?.length ?? SPARE_BYTES_MAX;
    const taken = Array.from({ length: SPARE_BYTES_MAX / length }, () => borrowBytes(length).fill(FOREIGN));
    return taken.filter(({ buffer }) => lent.some((page) => page.buffer === buffer)).length;
  };
  return { ...api, lent, overwriteSpare };
}

/** A call whose connection is not read until `resume`. `received` has all bytes of that connection. */
async function stalledCall(
  t: Test,
  { address, url }: Awaited<ReturnType<typeof openLists>>,
  method: string,
  windowBytes = WINDOW_BYTES,
) {
  const socket = connect(address);
  const received: Buffer[] = [];
  const relay = new Duplex({ read() {}, write: (chunk, _, done) => void socket.write(chunk, done) });
  const session = connectHttp2(url, {
    createConnection: () => relay,
    settings: { initialWindowSize: windowBytes },
  });
  session.on("error", () => {}).on("connect", () => session.setLocalWindowSize(WINDOW_BYTES));
  t.teardown(() => [session, socket].forEach((one) => void one.destroy()));
  socket.on("data", (chunk: Buffer) => received.push(chunk) && relay.push(chunk));
  await once(session, "localSettings");
  socket.pause();
  const headers = {
    ":method": "POST",
    ":path": `/etcdserverpb.KV/${method}`,
    "content-type": "application/grpc",
  };
  const stream = session.request(headers).on("error", () => {});
  stream.end(encodeFrame("Empty", {})).resume();
  const hasForeignBytes = (): boolean => Buffer.concat(received).includes(Buffer.alloc(16, FOREIGN));
  return { session, stream, received, resume: () => socket.resume(), hasForeignBytes };
}

/** Waits until the kernel's buffers are full, so the listener has a write under way. */
async function untilStalled(api: Awaited<ReturnType<typeof openLists>>): Promise<void> {
  await until("the first page is read", async () => api.lent.length > 0);
  for (let turn = 0; turn < 200; turn++) await setImmediate();
}

for (const method of METHODS) {
  t.test(`${method} returns its pages once they are sent`, async (t) => {
    const api = await openLists(t, 1);
    const call = await stalledCall(t, api, method);
    call.resume();
    await once(call.stream, "close");
    await api.isIdle();
    t.equal(api.overwriteSpare(), 1);
  });

  t.test(`a slow reader of ${method} gets only its own bytes`, async (t) => {
    const api = await openLists(t, 8);
    const call = await stalledCall(t, api, method);
    await untilStalled(api);
    api.overwriteSpare();
    let bytes = 0;
    call.stream.on("data", ({ length }: Buffer) => {
      if (Math.floor((bytes + length) / 2 ** 20) > Math.floor(bytes / 2 ** 20)) api.overwriteSpare();
      bytes += length;
    });
    call.resume();
    await once(call.stream, "close");
    t.ok(bytes > 16 * VALUE.length);
    t.notOk(call.hasForeignBytes());
  });

  t.test(`so does a reader of ${method} whose call ends while a page is being sent`, async (t) => {
    // The window admits only a part of the page, so its write is canceled while that part waits for the socket.
    const api = await openLists(t, 1, { values: 15, isCounted: false });
    const call = await stalledCall(t, api, method, 14 * VALUE.length);
    await untilStalled(api);
    call.stream.close(constants.NGHTTP2_CANCEL);
    api.world.nowMs += 3_600_000;
    api.calls.sweep();
    for (let turn = 0; turn < 20; turn++) await setImmediate();
    api.overwriteSpare();
    call.resume();
    await new Promise((resolve) => call.session.ping(resolve));
    t.ok(Buffer.concat(call.received).includes(Buffer.alloc(16, OWN)));
    t.notOk(call.hasForeignBytes());
  });
}
