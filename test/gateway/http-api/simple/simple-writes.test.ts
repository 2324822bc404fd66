import t from "tap";
import { SIMPLE_WRITES } from "../../../../src/gateway/http-api/simple/simple-writes.ts";
import { simulatedGateway } from "../simulated-gateway.ts";

const MIB = 1024 * 1024;

t.test("a value comes by the query or as the body, byte for byte", async (t) => {
  const { ask } = simulatedGateway(t);
  t.equal(SIMPLE_WRITES.length, 3);
  t.match(await ask("POST /kv/set?key=a&value=1"), {
    status: 200,
    json: { ok: true, key: "a", revision: 1, version: 1 },
  });
  // curl's default type for every body.
  const form = { "content-type": "application/x-www-form-urlencoded" };
  await ask("POST /kv/set?key=a", { body: "x=1&y=2", headers: form });
  t.match((await ask("GET /kv/get?key=a")).json, { value: "x=1&y=2", version: 2 });
  await ask("POST /kv/set?key=a&value=");
  t.match((await ask("GET /kv/get?key=a")).json, { value: "", version: 3 });
  await ask("POST /kv/set?key=a&value=a+b%2Bc");
  t.match((await ask("GET /kv/get?key=a")).json, { value: "a b+c" });
  t.match(await ask("POST /kv/set?key=a&value=1", { body: "2" }), {
    status: 400,
    json: { detail: /specify it only once/ },
  });
  t.match(await ask("POST /kv/set?key=a&value=1&consistency=sequential"), { status: 400 });
});

t.test("a value that was forgotten empties nothing", async (t) => {
  const { ask, world } = simulatedGateway(t);
  await ask("POST /kv/set?key=a&value=1");
  const form = { "content-type": "application/x-www-form-urlencoded" };
  for (const asked of [{}, { body: "" }, { body: "", headers: { ...form, "content-length": "0" } }])
    t.match(await ask("POST /kv/set?key=a", asked), {
      status: 400,
      json: { detail: /value= stores an empty/ },
    });
  t.equal(world.revision, 1);
  for (const line of ["POST /kv/set?key=a&value=", "POST /kv/set?key=a&value_b64="])
    t.match(await ask(line), { status: 200 }, line);
  t.match((await ask("GET /kv/get?key=a")).json, { value: "", version: 3 });
});

t.test("a value has at most 1.5 MiB, and the error names the actual size", async (t) => {
  const { ask } = simulatedGateway(t);
  t.match(await ask("POST /kv/set?key=a", { body: new Uint8Array(1.5 * MIB) }), { status: 200 });
  t.match(await ask("POST /kv/set?key=a", { body: new Uint8Array(1.5 * MIB + 1) }), {
    status: 413,
    json: { code: "too_large", limit: 1.5 * MIB, actual: 1.5 * MIB + 1 },
  });
  t.match(await ask("POST /kv/set?key=a", { body: new Uint8Array(2 * MIB) }), {
    status: 413,
    json: { code: "too_large", outcome: "not_applied" },
  });
});

for (const [title, body, type] of [
  ["an object of names and values", '{"a":"1","b":"2"}', "application/json"],
  ["an object that curl calls a form", ' {"a":"1","b":"2"}', "application/x-www-form-urlencoded"],
  ["a list of items", '[{"key":"a","value":"1"},{"key_b64":"Yg==","value_b64":"Mg=="}]', "application/json"],
  ["items", '{"items":[{"key":"a","value":"1"},{"key":"b","value":"2","ttl":"1h"}]}', "application/json"],
  ["a form", "a=1&b=2", "application/x-www-form-urlencoded"],
] as const) {
  t.test(`${title} sets several keys at one revision`, async (t) => {
    const { ask } = simulatedGateway(t);
    const told = await ask("POST /kv/set-multi", { body, headers: { "content-type": type } });
    t.match(told, { status: 200, json: { ok: true, count: 2, revision: 1 } });
    t.match((await ask("GET /kv/get?key=a")).json, { value: "1", revision: 1 });
    t.match((await ask("GET /kv/get?key=b")).json, { value: "2", revision: 1 });
  });
}

const FORM = { "content-type": "application/x-www-form-urlencoded" };

t.test("a file that people have saved is read as it is meant, or refused with the cause", async (t) => {
  const { ask, world } = simulatedGateway(t);
  const set = (body: string | Uint8Array) => ask("POST /kv/set-multi", { body, headers: FORM });
  for (const body of [
    '\ufeff{"a":"1","b":"2"}',
    Buffer.from('\ufeff{"a":"1",\r\n"b":"2"}\r\n', "utf16le"),
    "\ufeffa=1&b=2\r\n",
  ]) {
    t.match(await set(body), { status: 200, json: { count: 2 } });
    t.same((await ask("GET /kv/keys")).json["keys"], ["a", "b"]);
    t.match((await ask("GET /kv/get?key=b")).json, { value: "2" });
  }
  t.match(await set('{"key":"c","value":"1","ttl":"1h"}'), { status: 200, json: { count: 1 } });
  t.match((await ask("GET /kv/get?key=c")).json, { value: "1" });
  const { revision } = world;
  for (const [body, detail] of [
    ["key,value\r\na,1\r\n", /multiple lines, so it is not a form/],
    // `curl -d @FILE` strips the line ends.
    ["key,valuea,1", /'key,valuea,1' in the form has no value/],
    ["A=1\nB=2\n", /multiple lines, so it is not a form/],
    ["'{a:1,b:2}'", /in the form has no value/],
    ["{a:1,b:2}", /not JSON: a name is missing/],
    [Buffer.from("a=Jos\xe9", "latin1"), /the body is not UTF-8/],
  ] as const)
    t.match(await set(body), { status: 400, json: { detail, outcome: "not_applied" } }, String(body));
  t.equal(world.revision, revision);
});

t.test("set and delete accept a form or a JSON object", async (t) => {
  const { ask } = simulatedGateway(t);
  const json = { "content-type": "application/json" };
  const value = async () => (await ask("GET /kv/get?key=k")).json["value"];
  for (const [line, body, headers, stored] of [
    ["POST /kv/set?key=k", "value=a%2Bb", FORM, "a+b"],
    ["POST /kv/set?key=k", "value=line%0Aend&ttl=1h", FORM, "line\nend"],
    ["POST /kv/set", "key=k&value=c%26d", FORM, "c&d"],
    ["POST /kv/set", '{"key":"k","value":"e+f","ttl":"1h"}', json, "e+f"],
    ["POST /kv/set", '\ufeff{"key":"k","value_b64":"Zw=="}', FORM, "g"],
    ["POST /kv/set?key=k", "value=1\nother=2", FORM, "value=1\nother=2"],
    ["POST /kv/set?key=k", "value=1&other=2", FORM, "value=1&other=2"],
    ["POST /kv/set?key=k", '{"a":"1"}', json, '{"a":"1"}'],
  ] as const) {
    t.match(await ask(line, { body, headers }), { status: 200 }, body);
    t.equal(await value(), stored, body);
  }
  const both = await ask("POST /kv/set?key=k", { body: '{"value":"1"}', headers: json });
  t.match(both, { status: 400, json: { detail: /may be the value, or an object that contains it/ } });
  t.match(await ask("POST /kv/set?key=k&ttl=1h", { body: "value=1&ttl=2h", headers: FORM }), {
    status: 400,
    json: { detail: /ttl must not be specified more than once/ },
  });
  t.match(await ask("POST /kv/delete", { body: "key=k", headers: FORM }), { json: { deleted: true } });
  t.match(await ask("POST /kv/delete", { body: '{"key":"k"}', headers: json }), { json: { deleted: false } });
});

t.test("names that objects inherit are keys like any others", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("POST /kv/set-multi", { body: '{"__proto__":"1","constructor":"2","items":"3"}' });
  t.same((await ask("GET /kv/keys")).json["keys"], ["__proto__", "constructor", "items"]);
});

for (const [body, detail] of [
  ["", /body is empty/],
  ["{}", /the request is empty/],
  ["[]", /the request is empty/],
  ["7", /must be a JSON object or array/],
  ['{"a":"1"', /not JSON/],
  ['{"a":"1","a":"2"}', /"a" is given twice/],
  ['[{"key":"a","value":"1"},{"key":"a","value":"2"}]', /"a" must not be specified more than once/],
  ['{"a":1}', /must be a string/],
  ['{"a":null}', /must be a string/],
  ['{"a":"\\ud800"}', /surrogate/],
  ['{"\\ud800":"1"}', /surrogate/],
  ['{"":"1"}', /key is empty/],
  ["{a:1,b:2}", /not JSON: a name is missing/],
  ['[{"key":"a"}]', /\[0\]\.value is missing/],
  ['[{"key":"a","value":"1","ttl":5}]', /ttl must be a string/],
  ['[{"key":"a","value":"1","ttl":"5 moons"}]', /ttl=5 moons/],
  ['[{"key":"a","value":"1","lease":1e400}]', /lease must be an integer/],
  ['[{"key":"a","value":"1","lease":9223372036854775808}]', /lease must be an integer/],
  ['[{"key":"a","value":"1","leese":1}]', /did you mean lease/],
  [`${"[".repeat(100_000)}`, /nested deeper/],
] as const) {
  t.test(`set-multi of ${body.slice(0, 50)} is refused, and changes nothing`, async (t) => {
    const { ask, world } = simulatedGateway(t);
    const headers = { "content-type": "application/json" };
    const told = await ask("POST /kv/set-multi", { body, headers });
    t.match(told, { status: 400, json: { code: "bad_request", outcome: "not_applied", detail } });
    t.equal(world.revision, 0);
  });
}

t.test("other types of body, and compressed ones, are refused", async (t) => {
  const { ask } = simulatedGateway(t);
  const body = '{"a":"1"}';
  t.match(await ask("POST /kv/set-multi", { body, headers: { "content-type": "text/xml" } }), {
    status: 415,
  });
  t.match(await ask("POST /kv/set?key=a", { body, headers: { "content-encoding": "gzip" } }), {
    status: 415,
  });
});

t.test("a delete says whether there was anything", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("POST /kv/set?key=a&value=1");
  t.match(await ask("POST /kv/delete?key=a"), {
    status: 200,
    json: { ok: true, deleted: true, revision: 2 },
  });
  t.match(await ask("POST /kv/delete?key=a"), { status: 200, json: { ok: true, deleted: false } });
});

t.test("set-multi never makes keys of field names, comments or quotes", async (t) => {
  const { ask, world } = simulatedGateway(t);
  const headers = { "content-type": "application/x-www-form-urlencoded" };
  for (const body of [
    "key=a&value=1",
    '{"Key":"a","Value":"1"}',
    "export A=1",
    "# appA=1",
    "A = 1",
    "'a=1'",
    "A=1B=2",
    "a=1b=2",
    "dsn=host=db",
  ])
    t.match(await ask("POST /kv/set-multi", { body, headers }), { status: 400 }, body);
  t.equal(world.revision, 0);
  for (const body of ["A=YQ==", "url=http://x/?a%3Db", "a=b%3Dc&d=two words", "voilà=1"])
    t.match(await ask("POST /kv/set-multi", { body, headers }), { status: 200 }, body);
});
