import t from "tap";
import { simulatedGateway } from "../simulated-gateway.ts";

t.test("a null safeguard causes a warning, and an empty one an error", async (t) => {
  const { ask } = simulatedGateway(t);
  const txn = (compare: string, parts: string) =>
    ask("POST /v1/txn", {
      body: `{"compare":${compare},"then":[{"op":"put","key":"a","value":"1"${parts}}]}`,
    });
  t.match(await txn("null", ""), { status: 200, headers: { "kvd-warning": /^compare is null/ } });
  t.match(await txn("[]", ',"lease":null'), { status: 200, headers: { "kvd-warning": /^lease is null/ } });
  const safe = await txn("[]", ',"lease":null,"ttl":"1m"');
  t.same([safe.status, safe.headers["kvd-warning"]], [200, undefined]);
  t.match(await txn('[{"key":"a","revision":null}]', ""), { status: 400 });
  t.match(await txn('[{"key":"a","revision":"1"}]', ""), { status: 400, text: /not a string/ });
  for (const name of ["if-match", "if-none-match", "kvd-fence"])
    t.match(await ask("PUT /v1/kv/a", { body: "1", headers: { [name]: "" } }), { status: 400 }, name);
  for (const name of ["lease", "ttl"])
    t.match(await ask(`PUT /v1/kv/a?${name}=`, { body: "1" }), { status: 400 }, name);
});

t.test("the error for an unknown field lists each valid field once", async (t) => {
  const { text } = await simulatedGateway(t).ask("POST /v1/txn", {
    body: '{"then":[{"op":"put","zzzzzz":1}]}',
  });
  const names = /valid fields are ([\w, ]+)/.exec(text)?.[1]?.split(", ");
  t.ok(names?.includes("key"), text);
  t.same(names, [...new Set(names)]);
});

t.test("a null bound refuses a range delete, unless a prefix bounds it", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("POST /kv/set-multi", { body: '{"a":"1","b":"10","c":"3"}' });
  const run = (step: string) => ask("POST /v1/batch", { body: `{"operations":[{${step}}]}` });
  for (const bounds of ['"start":"a","end":null', '"start":null,"end":"c"', '"start":"a","end_b64":null'])
    t.match(await run(`"op":"delete-range",${bounds}`), { status: 400, text: /is null/ }, bounds);
  t.match(await run('"op":"range","start":"a","end":null'), { status: 200 });
  for (const bounds of ['"prefix":"a","start":null,"end":null', '"prefix":null,"start":"c"'])
    t.match((await run(`"op":"delete-range",${bounds}`)).json, { answers: [{ deleted: 1 }] }, bounds);
  const below = async (value: string) =>
    (await ask("POST /v1/txn", { body: `{"compare":[{"key":"b","is":"<","value":${value}}]}` })).status;
  t.same([await below("5"), await below("11"), await below('"5"'), await below("1.5")], [409, 200, 200, 400]);
});

t.test("an empty prefix deletes or restores all keys only with `all`", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("PUT /v1/kv/a", { body: "1" });
  const remove = (bounds: string) =>
    ask("POST /v1/batch", { body: `{"operations":[{"op":"delete-range",${bounds}}]}` });
  for (const bounds of ['"prefix":""', '"start":"","end":"b"'])
    t.match(await remove(bounds), { status: 400, text: /is empty/ }, bounds);
  t.match((await remove('"prefix":"","all":true')).json, { answers: [{ deleted: 1 }] });
  t.match(await ask("GET /v1/restore?prefix=&from=1"), { status: 200 });
  t.match(await ask("POST /v1/restore?prefix=&from=1&seen=2"), { status: 400, text: /all=true/ });
  t.match((await ask("POST /v1/restore?prefix=&from=1&seen=2&all=true")).json, { put: 1 });
});
