import t, { type Test } from "tap";
import { Watch } from "../../../../src/client/watches/watch.ts";
import { offsetOf, parseCursor } from "../../../../src/client/watches/watch-cursor.ts";
import type { WatchSource } from "../../../../src/client/watches/watch-poll.ts";
import { compacted, type Failure, failure, KvdError } from "../../../../src/core/base/errors.ts";
import { type GroupId, ROOT_GROUP, slot } from "../../../../src/core/base/ids.ts";
import { pause } from "../../../../src/core/calls/pause.ts";
import { EMPTY_MAP } from "../../../../src/core/kv/shards/map.ts";
import { ALL_SHARDS } from "../../../../src/core/kv/shards/shard.ts";
import { LINEARIZABLE, type WatchRequest } from "../../../../src/core/wire/request-messages.ts";
import { WATCH_ROUTE } from "../../../../src/gateway/http-api/v1/watch-routes.ts";
import { text as bytes } from "../../../framework/fixtures/test-state.ts";
import type { Ask, Simulated } from "../simulated-gateway.ts";
import { simulatedGateway } from "../simulated-gateway.ts";

const SSE = { accept: "text/event-stream" };
const RESET = /\nevent: reset\ndata: .*"retryable":true.*\nretry: 1000\n\n$/;
const DOWN = failure("timeout", "not_applied", "the group is down");
const MOVED = { afterMs: 0, failure: failure("moved", "not_applied", "the keys have moved") };

/** A group's answer to one request of a watch. */
interface Page {
  readonly afterMs: number;
  readonly keys?: readonly string[];
  readonly skip?: number;
  readonly failure?: Failure;
}

async function filled(ask: Ask): Promise<void> {
  await ask("POST /kv/set?key=a&value=1");
  await ask("POST /kv/set-multi", { body: '{"a":"2","b":"2","c":"2"}' });
  await ask("POST /kv/delete?key=b");
}

/** The output of a stream until the gateway stops. */
async function streamed(
  { gateway, world }: Simulated,
  line: string,
  headers: Record<string, string>,
): Promise<string> {
  const answer = gateway.app.inject({ method: "GET", url: line, headers });
  await world.run(2_000);
  const closing = gateway.close();
  const { payload } = await world.resolve(answer.then((told) => told));
  await world.resolve(closing);
  return payload;
}

t.test("a poll and a stream mark the last change of each revision", async (t) => {
  for (const headers of [undefined, SSE]) {
    const simulated = simulatedGateway(t);
    await filled(simulated.ask);
    const url = "/v1/watch?prefix=&from=1";
    const body = headers
      ? await streamed(simulated, url, headers)
      : JSON.stringify((await simulated.ask(`GET ${url}`)).json);
    t.equal(body.match(/(?<="ends_revision":)\w+/g)?.join(), "true,false,false,true,true");
  }
});

t.test("a poll returns the available events and the next revision", async (t) => {
  const { ask } = simulatedGateway(t);
  t.equal(WATCH_ROUTE.path, "/v1/watch");
  await filled(ask);
  const { json } = await ask("GET /v1/watch?prefix=&from=1&prev");
  t.match(json, {
    events: [
      { kind: "put", key: "a", value: "1", revision: 1, previous_revision: 0, previous: null },
      { kind: "put", key: "a", value: "2", revision: 2, previous_revision: 1, previous: { value: "1" } },
      { kind: "put", key: "b" },
      { kind: "put", key: "c" },
      { kind: "delete", key: "b", revision: 3, previous_revision: 2, previous: { value: "2" } },
    ],
    next: 4,
  });
  t.match((await ask("GET /v1/watch?key=a&from=4&wait=1s")).json, { events: [], next: 4 });
  t.match((await ask("GET /v1/watch?key=b&from=1&wait=1s")).json, {
    events: [{ revision: 2 }, { revision: 3 }],
    next: 4,
  });
  const waiting = ask("GET /v1/watch?key=z&wait=30s");
  const put = ask("POST /kv/set?key=z&value=9");
  t.match((await waiting).json, { events: [{ kind: "put", key: "z", value: "9", revision: 4 }], next: 5 });
  await put;
});

t.test("event ids let a reader resume without a gap or a repeat", async (t) => {
  const simulated = simulatedGateway(t);
  await filled(simulated.ask);
  const text = await streamed(simulated, "/v1/watch?prefix=&from=1", SSE);
  const events = [...text.matchAll(/^event: (\w+)\nid: ([\d.]+)\ndata: (.*)\n\n/gm)].map(
    ([, kind, id]) => `${kind} ${id}`,
  );
  t.same(
    events.filter((event) => !event.startsWith("progress")),
    ["put 1", "put 2.1", "put 2.2", "put 2", "delete 3"],
  );

  const again = simulatedGateway(t);
  await filled(again.ask);
  const rest = await streamed(again, "/v1/watch?prefix=", { ...SSE, "last-event-id": "2.2" });
  const ids = [...rest.matchAll(/^event: (?:put|delete)\nid: ([\d.]+)$/gm)].map(([, id]) => id);
  t.same(ids, ["2", "3"]);
});

t.test("an event id skips changes only within its own revision", async (t) => {
  const simulated = simulatedGateway(t);
  await filled(simulated.ask);
  t.match(
    await streamed(simulated, "/v1/watch?prefix=", { ...SSE, "last-event-id": "2.5" }),
    /^event: delete\nid: 3\n/,
  );
});

t.test("a poll delivers a revision of several pages, however short its wait", async (t) => {
  const { ask } = simulatedGateway(t);
  for (const part of "abc") {
    const values = Array.from({ length: 900 }, (_, at) => [`${part}${at}`, ""]);
    await ask("POST /kv/set-multi", { body: JSON.stringify(Object.fromEntries(values)) });
  }
  await ask("DELETE /v1/kv?start=a&end=d&confirm=2700");
  for (const wait of ["1ms", "30s"])
    t.match(
      (await ask(`GET /v1/watch?prefix=&from=4&wait=${wait}`)).json,
      { events: { length: 2700 }, next: 5 },
      wait,
    );
});

/** Polls `t` to `v` from revision 10, where `u` has been sharded since. `answer` stands in for the groups. */
function pollGroups(t: Test, wait: string, answer: (keys: string, request: WatchRequest) => Page) {
  const { ask, client, world } = simulatedGateway(t);
  const move = {
    prefix: bytes("u"),
    shards: ALL_SHARDS,
    from: ROOT_GROUP,
    to: 1 as GroupId,
    epoch: 1,
    releasedAt: 20,
    adoptedAt: 21,
  };
  const poll = async (_target: unknown, request: WatchRequest) => {
    const page = answer(Buffer.concat([request.start, request.end!]).toString(), request);
    await pause(world, page.afterMs);
    if (page.failure) throw new KvdError(page.failure);
    const events = (page.keys ?? []).map((key) => ({ key: bytes(key), revision: 10, previousRevision: 9 }));
    const body = { kind: "events", events, next: page.skip ? 10 : 11, skip: page.skip ?? 0 };
    return { id: 0, applied: slot(0), revision: 10, leader: undefined, servedBy: "n1", body };
  };
  const source = { map: { ...EMPTY_MAP, past: [move] }, timers: world, ask: poll as WatchSource["ask"] };
  const keys = { start: bytes("t"), end: bytes("v") };
  const plan = {
    ...keys,
    cursor: { marks: [{ ...keys, from: 10 }] },
    previous: false,
    progress: true,
    waitMs: 5000,
  };
  client.onBehalfOf = () => client;
  client.watch = ({ onOutage } = {}) =>
    new Watch(
      { ...plan, onOutage, consistency: LINEARIZABLE, timeoutMs: 5000 },
      { ...source, fetchMap: async () => source.map },
      () => undefined,
    );
  return ask(`GET /v1/watch?start=t&end=v&wait=${wait}`);
}

t.test("a poll that outgrows its response returns what it has, even within a revision", async (t) => {
  const tooLarge = { afterMs: 0, failure: failure("too_large", "not_applied", "too much memory") };
  for (const [skip, next] of [
    [0, 11],
    [1, undefined],
  ] as const) {
    const { status, json } = await pollGroups(t, "30s", (_, request) =>
      request.from === 10 && request.skip === 0 ? { afterMs: 0, keys: ["t1"], skip } : tooLarge,
    );
    const { events, ...position } = json as { events: unknown[]; next?: number; cursor: string };
    t.same([status, events.length, position.next], [200, 1, next]);
    t.same(offsetOf(position.cursor), { from: next ?? 10, skip });
  }
});

t.test("a poll with changes outlasts the outage of another group, but not a loss of changes", async (t) => {
  const answered = { status: 200, json: { events: [{ key: "t1" }] } };
  for (const [reason, afterMs, keys, expected] of [
    [DOWN, 500, ["t1"], answered],
    [DOWN, 10, ["t1"], answered],
    [DOWN, 500, [], { json: { code: "timeout" } }],
    [compacted(10, 12), 500, ["t1"], { status: 410 }],
  ] as const) {
    const answer = await pollGroups(t, "30s", (range, { from, waitMs }) => {
      if (range === "tv") return MOVED;
      if (range === "uv") return { afterMs, failure: reason };
      return from === 10 ? { afterMs: 0, keys } : { afterMs: waitMs };
    });
    t.match(answer, expected, `${reason.code} after ${afterMs} ms, with ${keys.length} changes`);
    if (expected !== answered) continue;
    const { cursor } = answer.json as { cursor: string };
    const { marks } = parseCursor(cursor, { start: bytes("t"), end: bytes("v") });
    t.match(marks.at(-1), { start: bytes("u"), from: 10 }, "the failed group resumes where it was");
  }
});

t.test("a poll waits for a slow group only during its first second", async (t) => {
  for (const [wait, afterMs, count] of [
    ["1ms", 500, 1],
    ["2s", 2500, 0],
  ] as const) {
    const answer = await pollGroups(t, wait, (range, { from, waitMs }) => {
      if (range === "tv") return MOVED;
      if (from > 10) return { afterMs: waitMs };
      return range === "uv" ? { afterMs, keys: ["u0"] } : { afterMs: 0 };
    });
    t.equal(answer.status, 200);
    t.equal((answer.json["events"] as unknown[]).length, count, `wait=${wait}`);
  }
});

t.test("a position that the cluster has not reached is reset, unless the client chose it", async (t) => {
  const resumed = async (query: string, id: string) => {
    const simulated = simulatedGateway(t);
    await filled(simulated.ask);
    return streamed(simulated, `/v1/watch?prefix=${query}`, { ...SSE, "last-event-id": id });
  };
  for (const id of ["4", "5.1", "1800000000000000", "c..sg-9"])
    t.match(
      await resumed("", id),
      /^event: reset\ndata: .*replaced or restored.*\nid: ended:compacted\n/,
      id,
    );
  t.match(await resumed("", "3"), /^event: progress\nid: 3\n/);
  t.match(await resumed("&from=10", "9"), /^event: progress\nid: 9\n/);
  const { ask } = simulatedGateway(t);
  t.match(await ask("GET /v1/watch?prefix=&cursor=c..sg-9&wait=1ms"), { status: 410 });
  const { json } = await ask("GET /v1/watch?prefix=&from=9&wait=1ms");
  t.match(json, { next: 9 });
  t.same((await ask(`GET /v1/watch?prefix=&cursor=${json["cursor"]}&wait=1ms`)).json, json);
});

t.test("an NDJSON watch streams one change per line, and fails when the node stops", async (t) => {
  const { ask, gateway, world } = simulatedGateway(t);
  await filled(ask);
  const request = {
    url: "/v1/watch?key=a&from=1",
    headers: { accept: "application/x-ndjson" },
    payloadAsStream: true,
  };
  const stream = (await world.resolve(gateway.app.inject(request).then((answer) => answer))).stream();
  let text = "";
  const failed = new Promise((resolve) =>
    stream
      .on("data", (chunk) => (text += chunk))
      .on("error", resolve)
      .on("end", resolve),
  );
  await world.run(1_000);
  await world.resolve(gateway.close());
  t.type(await failed, Error);
  t.match(
    text
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line)),
    [
      { kind: "put", revision: 1 },
      { kind: "put", revision: 2 },
      { error: { code: "unavailable", retryable: true } },
    ],
  );
});

t.test("an invalid watch is refused", async (t) => {
  const { ask } = simulatedGateway(t);
  for (const line of ["key=a&prefix=b", "from=0", "key=a&wait=2m", "key=", "prefix=a&start=b"])
    t.match(await ask(`GET /v1/watch?${line}`), { status: 400 }, line);
  t.match(await ask("GET /v1/watch?key=a&wait=1s", { headers: SSE }), { status: 400 });
  t.match(await ask("GET /v1/watch?key=a", { headers: { ...SSE, "last-event-id": "x" } }), { status: 400 });
});

t.test("a key's history is paginated newest first, and old records can be read", async (t) => {
  const { ask } = simulatedGateway(t);
  for (const value of ["1", "2", "3"]) await ask(`PUT /v1/kv/a/b`, { body: value });
  await ask("DELETE /v1/kv/a/b");
  const first = await ask("GET /v1/kv/a/b/history?limit=2");
  t.match(first.json, {
    key: "a/b",
    changes: [
      { kind: "delete", revision: 4, previous_revision: 3 },
      { kind: "put", value: "3", revision: 3 },
    ],
    more: true,
    next: "/v1/kv/a/b/history?limit=2&before=3",
  });
  t.match((await ask(`GET ${first.json["next"]}`)).json, {
    changes: [{ value: "2" }, { value: "1" }],
    more: false,
    next: null,
  });
  t.match((await ask("GET /v1/kv/a/b?revision=2")).json, { value: "2", revision: 2 });
  t.match((await ask("GET /kv/get?key=a/b&revision=1")).json, { value: "1" });
  t.match(await ask("PUT /v1/kv/a/history", { body: "x" }), { status: 400, json: { detail: /%2F/ } });
});

t.test("streams and polls end with an error when the node loses its leader", async (t) => {
  const { ask, gateway, world } = simulatedGateway(t);
  const open = (url: string, headers = {}) =>
    gateway.app.inject({ url, headers }).then(
      ({ statusCode, payload }) => `${statusCode} ${payload}`,
      () => "cut",
    );
  const answers = [
    open("/v1/watch?key=a", SSE),
    open("/v1/locks/a", SSE),
    open("/v1/watch?key=a", { accept: "application/x-ndjson" }),
    open("/v1/watch?key=a&wait=60s"),
  ];
  await world.run(1_000);
  world.leader = undefined;
  const [events, holders, lines, poll] = await world.resolve(Promise.all(answers));
  t.match(events, RESET);
  t.match(holders, RESET);
  t.equal(lines, "cut");
  t.match(poll, /^503 /);
  for (const node of world.nodes) node.intercept = () => "drop";
  // EventSource would give up for good at any other status.
  for (const [path, id] of [
    ["/v1/watch?key=a", "0"],
    ["/v1/locks/a", "reset"],
  ] as const)
    t.match(await ask(`GET ${path}`, { headers: { ...SSE, "last-event-id": id } }), {
      status: 200,
      text: /^event: reset\n/,
    });
});

t.test("EventSource is told that its history is gone, and then stops reconnecting", async (t) => {
  const { ask, nodes } = simulatedGateway(t);
  for (const node of nodes)
    node.intercept = ({ kind }) =>
      kind === "watch" ? { kind: "failure", failure: compacted(2, 9) } : undefined;
  const resumed = (id: string) => ask("GET /v1/watch?key=a", { headers: { ...SSE, "last-event-id": id } });
  const { text } = await resumed("1");
  t.match(text, /^event: reset\ndata: .*"oldest":9/);
  t.match(await resumed(/^id: (.*)$/m.exec(text)?.[1] ?? "1"), { status: 410, json: { code: "compacted" } });
});
