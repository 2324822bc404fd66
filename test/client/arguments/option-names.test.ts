import t from "tap";
import type { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import { KvdError } from "../../../src/core/base/errors.ts";
import { threeNodes } from "../../framework/simulation/fake-nodes.ts";

/** The client as it is for a program that no compiler has seen. */
type Unchecked = {
  readonly [Name in keyof Client]: (...args: readonly unknown[]) => Promise<unknown>;
};

type Calls = readonly (readonly [() => Promise<unknown>, RegExp])[];

/** Calls that would otherwise be misread, or throw something other than a KvdError. */
function unfit(client: Unchecked): Calls {
  const either = /prefix cannot be combined with start or end/;
  const one = /requires exactly one of exists, value, version, revision, createRevision, leaseId; got/;
  const timeout = /timeoutMs is .*; expected a positive number of ms/;
  const [to, every] = [
    { host: "n1", port: 7400 },
    { prefix: "z", start: "a" },
  ];
  return [
    [() => client.deleteRange(every), either],
    [() => client.deleteRange({ prefix: "z", end: "a" }), either],
    [() => client.range(every), either],
    [() => first(client, "scan", every), either],
    [() => first(client, "pages", { prefix: "z", end: "" }), either],
    [async () => client.watch(every), either],
    [async () => client.watch({ prefix: "z", key: "a" }), /key cannot be combined with prefix, start or end/],
    [() => client.txn({ if: [{ key: "a", exists: true, value: "9" }] }), one],
    [() => client.txn({ if: [{ key: "a", version: 1, revision: 1 }] }), one],
    [() => client.txn({ if: [{ key: "a", value: undefined }] }), one],
    [
      () => client.txn({ if: [{ key: "a", exists: "no" }] }),
      /exists is the text 'no'; expected true or false/,
    ],
    [() => client.txn({ if: [{ key: "a", exists: true, is: "=" }] }), /cannot have both 'exists' and 'is'/],
    [() => client.txn({ if: [{ key: "a", value: "b", is: "~" }] }), /is the text '~'; expected one of =/],
    [() => client.txn({ do: [{ put: "a", value: "b", get: "c" }] }), /got put and get/],
    [() => client.txn({ do: [{ deleteRange: {} }] }), /no range specified/],
    [
      () => client.txn({ do: [{ put: "a", value: "b", previous: 1 }] }),
      /previous is 1; expected true or false/,
    ],
    ...(["ifAbsent", "previous"] as const).flatMap(
      (name): Calls =>
        [1, 0, "true", null, {}].map((value) => [
          () => client.put("a", "b", { [name]: value }),
          new RegExp(`${name} is .*; expected true or false`),
        ]),
    ),
    [() => client.delete("a", { ifAbsent: 0 }), /ifAbsent is 0/],
    [() => client.modify("a", { op: "incr" }, { value: 0 }), /value is 0; expected true or false/],
    [() => client.modify("a", { op: "incr" }, { previous: "no" }), /previous is the text 'no'/],
    [() => client.range({ keysOnly: 1 }), /keysOnly is 1/],
    [async () => client.watch({ progress: 1 }), /progress is 1/],
    ...[0, -1, Number.NaN, Number.POSITIVE_INFINITY, "5"].flatMap(
      (limit): Calls => [
        [() => client.range({ limit }), /limit is .*; expected a positive integer/],
        [() => client.range({ bytesMax: limit }), /bytesMax is .*; expected a positive integer/],
        [() => client.leases({ limit }), /limit is .*; expected a positive integer/],
      ],
    ),
    [() => client.leases({ from: "7" }), /from is the text '7'; expected a non-negative integer/],
    [() => client.lease(undefined), /a lease's id is undefined; expected a non-negative integer/],
    [() => client.claimLock("a"), /a lease's id is undefined; expected a non-negative integer/],
    [async () => client.watch({ previous: 1 }), /previous is 1/],
    ...[Number.POSITIVE_INFINITY, Number.NaN, 0, -1, "5", null, 2 ** 31].flatMap(
      (timeoutMs): Calls => [
        [() => client.put("a", "b", { timeoutMs }), timeout],
        [() => client.get("a", { timeoutMs }), timeout],
        [() => client.lock("a", { timeoutMs }), timeout],
        [() => client.deleteRange({ prefix: "a", timeoutMs }), timeout],
        [async () => client.watch({ timeoutMs }), timeout],
        [async () => client.history("a", { timeoutMs }), timeout],
        [() => client.ping(undefined, { timeoutMs }), timeout],
        [() => client.status(to, { timeoutMs }), timeout],
        [() => openClient({ endpoints: [to], timeoutMs } as never), timeout],
      ],
    ),
    [() => client.claimLock("a", 7, { waitMs: Number.NaN }), /waitMs is NaN; expected a number of ms from 0/],
    [() => client.claimLock("a", 7, { waitMs: -1 }), /waitMs is -1/],
    [() => client.grantLease({ ttlMs: Number.POSITIVE_INFINITY }), /time to live of Infinity ms/],
    [() => client.touch("a", "5"), /ttlMs is of type string; expected a number/],
    [() => client.put("a", "b", { identity: { client: new Uint8Array(16), sequence: 0 } }), /starts at 1/],
    [() => client.put("a", "b", { requestId: "1:2:3" }), /requestId must be an object; got the text '1:2:3'/],
    ...nothings(client),
    ...endpoints(client),
  ];
}

/** Nothing where something is needed. */
function nothings(client: Unchecked): Calls {
  const options = /options must be an object; got (null|undefined)/;
  return [
    [() => client.put("a", "b", null), options],
    [() => client.get("a", null), options],
    [() => client.delete("a", null), options],
    [() => client.range(null), options],
    [() => first(client, "pages", null), options],
    [() => client.deleteRange(), options],
    [() => client.putAll([["a", "b"]], null), options],
    [() => client.modify("a", { op: "incr" }, null), options],
    [() => client.txn({ do: [{ get: "a" }] }, null), options],
    [() => client.touch("a", 5_000, null), options],
    [() => client.grantLease(), options],
    [() => client.leases(null), options],
    [() => client.lease(7, null), options],
    [() => client.lock("a", null), options],
    [() => client.createPrincipal("a"), options],
    [() => client.rotatePrincipal("a"), options],
    [async () => client.watch(), options],
    [async () => client.observe("a", null), options],
    [async () => client.history("a", null), options],
    [() => openClient(null as never), options],
    [() => client.txn(), /a transaction must be an object; got undefined/],
    [() => client.txn({ if: [null] }), /a compare must be an object; got null/],
    [() => client.txn({ do: [null] }), /an operation of a transaction must be an object; got null/],
    [() => client.txn({ do: "put" }), /do must be an array; got the text 'put'/],
    [() => client.txn({ if: {} }), /if must be an array; got an object/],
    [() => client.modify("a", null), /a modification must be an object; got null/],
    [() => client.putAll(null), /pairs of a key and a value; got null/],
    [() => client.putAll([null]), /an entry must be \[key, value\]; got null/],
    [() => client.putAll(["ab"]), /an entry must be \[key, value\]; got the text 'ab'/],
    [() => client.put("a", "b", { fence: null }), /a fence must be an object; got null/],
    [() => client.get("a", { signal: {} }), /signal is an object; expected an AbortSignal/],
    [() => client.createPrincipal("a", { role: "writer" }), /a verifier must be a Uint8Array; got undefined/],
  ];
}

function endpoints(client: Unchecked): Calls {
  const open = (...given: readonly unknown[]) => openClient({ endpoints: given } as never);
  const form = /an endpoint is \{ host, port \}/;
  const typed = /is not HOST, HOST:PORT or http/;
  return [
    [() => open(), /at least one endpoint is required/],
    [() => openClient({ endpoints: 7400 } as never), /endpoints must be an array; got 7400/],
    [() => openClient({ endpoints: " , " }), /at least one endpoint is required/],
    [() => openClient({ endpoints: "127.0.0.1:7400,46119" }), typed],
    [() => open("db1.example:x"), typed],
    [() => open(7400), form],
    [() => open({ host: "127.0.0.1" }), /port of \S+ must be an integer from 1 to 65535/],
    [() => open({ host: "127.0.0.1", port: 7400 }, { host: "::1", port: 65_536 }), /from 1 to 65535/],
    [() => client.status(), form],
    [() => client.ping("127.0.0.1:7400"), form],
  ];
}

function first(client: Unchecked, name: "scan" | "pages", options: unknown): Promise<unknown> {
  return (client as unknown as Pick<Client, "scan" | "pages">)[name](options as never).next();
}

t.test("ill-typed arguments are refused before anything is sent", async (t) => {
  // This world never runs, so a request that was sent would hang.
  const { world } = threeNodes();
  const client = world.client();
  const unchecked = client as unknown as Unchecked;
  const pair = "\ud83d";
  const calls: Calls = [
    ...unfit(unchecked),
    [() => unchecked.modify("a", { op: "zap" }), /unknown op 'zap'/],
    [() => unchecked.modify("a", { op: "max" }), /argument is of type undefined/],
    [() => unchecked.get("a", { consistency: "zap" }), /consistency is 'zap'/],
    [() => unchecked.get(undefined), /a key or value is undefined/],
    [() => unchecked.put("a", 5), /a key or value is of type number/],
    [() => unchecked.put(null, "x"), /a key or value is null/],
    [() => client.put("a", pair), /an unpaired surrogate/],
    [() => client.get(`a${pair}`), /an unpaired surrogate/],
    [() => unchecked.put("a", "x", { ifAbsnt: true }), /unknown option ifAbsnt; did you mean ifAbsent\?/],
    [() => unchecked.put("a", "x", { ifAbsnt: true, fence: { key: "l", token: 1 } }), /ifAbsnt/],
    [() => unchecked.delete("a", { ttlMs: 5_000 }), /unknown option ttlMs/],
    [() => unchecked.deleteRange({ prefix: "a", expectedcount: 1 }), /did you mean expectedCount\?/],
    [() => unchecked.putAll([["a", "b"]], { ifAbsent: true }), /unknown option ifAbsent/],
    [() => unchecked.txn({ do: [{ get: "a" }] }, { ifAbsent: true }), /unknown option ifAbsent/],
    [() => unchecked.txn({ ifs: [], do: [] }), /unknown part of a transaction ifs; did you mean if\?/],
    [
      () => unchecked.txn({ do: [{ put: "a", value: "x", ttl: 5 }] }),
      /part of a put ttl; did you mean ttlMs\?/,
    ],
    [() => unchecked.txn({ do: [{ del: "a" }] }), /requires exactly one of put, delete/],
    [() => unchecked.txn({ do: [{ deleteRange: { prefix: "a" } }] }), /part of a deleteRange prefix/],
    [() => unchecked.txn({ if: [{ key: "a", equals: "x" }] }), /unknown part of a compare equals/],
    [() => unchecked.modify("a", { op: "incr", arg: 5 }), /unknown part of a modification arg/],
    [() => unchecked.putAll([["a", "b", { ttl: 5 }]]), /part of a lifetime ttl; did you mean ttlMs\?/],
    [() => unchecked.lock("a", { ttl: 5 }), /unknown option ttl; did you mean ttlMs\?/],
    [() => unchecked.tryLock("a", { waitMs: 5 }), /unknown option waitMs/],
    [() => unchecked.claimLock("a", 7, { wait: 5 }), /unknown option wait; did you mean waitMs\?/],
    [() => unchecked.campaign("a", "me", { value: "you" }), /unknown option value/],
    [() => unchecked.lockHolder("a", { limit: 1 }), /unknown option limit/],
    [async () => unchecked.observe("a", { timeoutMs: 1 }), /unknown option timeoutMs/],
    [() => unchecked.ping(undefined, { timeout: 1 }), /did you mean timeoutMs\?/],
    [() => openClient({ endpoints: [], timeout: 5 } as never), /did you mean timeoutMs\?/],
    [() => unchecked.grantLease({ ttlMs: 1_000, fence: { key: "l", token: 1 } }), /unknown option fence/],
    [() => unchecked.modify("a", { op: "incr" }, { values: false }), /did you mean value\?/],
    [() => unchecked.get("a", { limit: 1 }), /unknown option limit/],
    [() => unchecked.range({ perfix: "a" }), /did you mean prefix\?/],
    [() => unchecked.leases({ form: 1 }), /did you mean from\?/],
    [async () => unchecked.watch({ kye: "a" }), /did you mean key\?/],
    [async () => unchecked.history("a", { befor: 1 }), /did you mean before\?/],
  ];
  for (const [call, message] of calls) {
    const error = await call().catch((error: unknown) => error);
    t.ok(error instanceof KvdError, `${message}`);
    t.match(error, { message, failure: { code: "bad_request", outcome: "not_applied" } });
  }
  client.close();
});
