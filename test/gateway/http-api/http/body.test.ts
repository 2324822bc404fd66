import t from "tap";
import { Body } from "../../../../src/gateway/http-api/http/body.ts";
import { simulatedGateway } from "../simulated-gateway.ts";

const MIB = 2 ** 20;

function counted(bytes: Uint8Array) {
  const seen = { pauses: 0 };
  return { seen, body: new Body(bytes, "application/json", async () => void seen.pauses++) };
}

t.test("a large body is read in many steps, whatever fills it", async (t) => {
  for (const document of [
    `[${"0,".repeat(MIB / 2)}0]`,
    `["${"\\n".repeat(MIB / 2)}"]`,
    `${"\r".repeat(MIB)}[]`,
  ]) {
    const { body, seen } = counted(Buffer.from(document));
    t.equal((await body.json()).kind, "array");
    t.ok(seen.pauses >= 8, `${seen.pauses} pauses`);
  }
});

t.test("a transaction is refused at the first operation too many, however it is nested", async (t) => {
  const { ask } = simulatedGateway(t);
  const gets = Array.from({ length: 1000 }, () => '{"op":"get","key":"a"}');
  const { status, text } = await ask("POST /v1/txn", {
    body: `{"then":[{"op":"txn","then":[${gets},{"op":"never read"}]}]}`,
  });
  t.equal(status, 400);
  t.match(text, /too many entries for one request; the limit is 1000/);
});

t.test("a long answer arrives whole", async (t) => {
  const { ask } = simulatedGateway(t);
  const value = "\x01".repeat(100_000);
  for (const key of ["a", "b"]) await ask(`PUT /v1/kv/${key}`, { body: value });
  const { items } = (await ask("GET /v1/kv")).json as { items: { value: string }[] };
  t.same(
    items.map((item) => item.value === value),
    [true, true],
  );
});
