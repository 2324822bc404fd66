import { connect as connectTcp } from "node:net";
import t from "tap";
import { MESSAGE_BYTES_MAX } from "../../../../src/gateway/etcd/server/limits.ts";
import { until } from "../../../framework/until.ts";
import { answerOf, openEtcdApi } from "./listener-fixture.ts";

t.test("malformed JSON and cross-origin requests are refused", async (t) => {
  const { post, isIdle, world } = await openEtcdApi(t);
  for (const [path, body, expected] of [
    ["/v3/kv/put", "[]", /^400 .*must be a JSON object/],
    ["/v3/kv/put", "{a}", /^400 .*not valid JSON/],
    ["/v3/kv/put", '{"key":', /^400 .*incomplete/],
    ["/v3/kv/put", `{"value":"${"A".repeat(1.5 * MESSAGE_BYTES_MAX)}"}`, /^400 .*request is too large/],
    ["/v3/watch", "{a}", /^400 {"error":{"grpc_code":3,/],
    ["/v3/cluster/member/add", "{}", /^501 .*kvadm member/],
    ["/v2/keys", "", /^404 /],
  ] as const)
    t.match(await answerOf(post(path, body)), expected);
  t.match(await answerOf(post("/v3/kv/put", "{}", { origin: "http://page.test" })), /^403 /);
  t.equal(world.calls.length, 1, "only the stream has reached its method");
  await isIdle();
});

t.test(
  "a load balancer's OPTIONS gets 200 at any path, and a JSON call preserves a 63-bit lease ID",
  async (t) => {
    const { url, post } = await openEtcdApi(t);
    for (const path of ["/", "/v3/kv/put", "/any"])
      t.equal((await fetch(url + path, { method: "OPTIONS" })).status, 200);
    const renewal = post("/v3/lease/keepalive", '{"ID":7587891234567890123}');
    t.equal(await answerOf(renewal), '200 {"result":{"ID":"7587891234567890123","TTL":"5"}}\n');
  },
);

t.test("a JSON stream outlives its request, and ends when the client disconnects", async (t) => {
  const { post, world, isIdle } = await openEtcdApi(t);
  const response = await post(
    "/v3/watch",
    '{"create_request":{"watch_id":1}}{"createRequest":{"watchId":2}}',
  );
  let lines = "";
  response.on("data", (chunk) => {
    lines += chunk;
  });
  await until("both answers", async () => lines.split("\n").length === 3);
  t.equal(lines, [1, 2].map((id) => `{"result":{"watch_id":"${id}","created":true}}\n`).join(""));
  t.equal(world.calls[0]?.signal.aborted, false);
  response.destroy();
  await isIdle();
  t.equal(world.calls[0]?.signal.aborted, true);
});

t.test("pipelined JSON calls end with their connection", async (t) => {
  const { address, world, isIdle } = await openEtcdApi(t);
  const socket = connectTcp(address).on("error", () => {});
  for (const path of ["watch", "kv/put", "watch"])
    socket.write(`POST /v3/${path} HTTP/1.1\r\nHost: etcd\r\nContent-Length: 2\r\n\r\n{}`);
  await until("three calls", async () => world.calls.length === 3);
  socket.destroy();
  await isIdle();
  t.ok(world.calls.every(({ signal }) => signal.aborted));
});

t.test(
  "a metrics scrape fails while the node is unresponsive, so that the member counts as down",
  async (t) => {
    const { url } = await openEtcdApi(t);
    t.equal((await fetch(`${url}/metrics`)).status, 503);
  },
);
