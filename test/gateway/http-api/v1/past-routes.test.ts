import t, { type Test } from "tap";
import { simulatedGateway } from "../simulated-gateway.ts";

/** After revision 2 one key is changed, one deleted and one created. */
async function disturbed(t: Test) {
  const { ask } = simulatedGateway(t);
  for (const change of ["set?key=a/1&value=old", "set?key=a/2&value=old", "set?key=a/1&value=new"])
    await ask(`POST /kv/${change}`);
  await ask("POST /kv/delete?key=a/2");
  await ask("PUT /v1/kv/a/3", { body: Uint8Array.of(255) });
  return ask;
}

t.test("the pages of a diff compare the same two revisions", async (t) => {
  const ask = await disturbed(t);
  const { json } = await ask("GET /v1/diff?prefix=a/&from=2&limit=2");
  t.match(json, { from: "2", to: "5", count: 2, more: true });
  t.match(json["differences"], [
    { kind: "changed", key: "a/1", revision: 3, before: { value: "old" }, after: { value: "new" } },
    { kind: "deleted", key: "a/2", revision: 4, before: { value: "old" }, after: null },
  ]);
  await ask("POST /kv/set?key=a/4&value=later");
  t.match((await ask(`GET ${json["next"]}`)).json, {
    differences: [{ kind: "created", key: "a/3", before: null, after: { value_b64: "/w==" } }],
    count: 1,
    next: null,
  });
  t.notMatch((await ask("GET /v1/diff?key=a/1&from=2&keys_only")).text, /value/);
});

t.test("a restore needs its plan, and leaves what has changed since", async (t) => {
  const ask = await disturbed(t);
  t.match(await ask("POST /v1/restore?prefix=a/&from=2"), { status: 400, json: { detail: /get the plan/ } });
  t.match((await ask("GET /v1/restore?prefix=a/&from=2")).json, { seen: "5", put: 2, delete: 1, leave: 0 });
  await ask("POST /kv/set?key=a/1&value=later");
  t.match((await ask("POST /v1/restore?prefix=a/&from=2&seen=5")).json, {
    put: 1,
    delete: 1,
    leave: 1,
    written: "7",
    steps: [{ action: "leave", reason: "changed", key: "a/1" }, { action: "put" }, { action: "delete" }],
  });
  t.match((await ask("GET /v1/kv?prefix=a/")).json, {
    count: 2,
    items: [{ value: "later" }, { value: "old" }],
  });
  t.match((await ask("GET /v1/restore?prefix=a/&from=5&only=7")).json, { put: 1, delete: 1 }, "its undo");
});

t.test("a diff or restore that names no past, or no keys, is refused", async (t) => {
  const { ask } = simulatedGateway(t);
  for (const [line, detail] of [
    ["GET /v1/diff?prefix=a/", /from is missing/],
    ["GET /v1/diff?from=yesterday", /a revision is required, or a time/],
    ["GET /v1/diff?key=a&prefix=a&from=0", /cannot be combined/],
    ["POST /v1/restore?from=0&seen=0", /no keys specified/],
  ] as const)
    t.match(await ask(line), { status: 400, json: { detail } }, line);
});
