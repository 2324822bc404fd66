import type { TxnDo } from "../../src/client/arguments/txn.ts";
import type { Slot } from "../../src/core/base/ids.ts";
import {
  LOG_PAGE_SLOTS_MAX,
  SLOT_KEYS_MAX,
  TXN_BYTES_MAX,
  TXN_OPERATIONS_MAX,
  VALUE_BYTES_MAX,
} from "../../src/core/base/limits.ts";
import type { Address } from "../../src/core/base/seams.ts";
import type { Kvd } from "../systems/kvd.ts";

export const TIMEOUT_MS = 60_000;
const PATIENT = { timeoutMs: TIMEOUT_MS };
const FORM = "application/x-www-form-urlencoded";
/** Nearly the limit of the routes that take several keys. */
const BODY_BYTES = 2 * TXN_BYTES_MAX - 1024;
/** Nearly the largest value, so that it can still grow. */
const DOCUMENT_BYTES = VALUE_BYTES_MAX - 4096;

export interface Sizes {
  /** The keys of a range delete, a lease, a count or a diff. */
  readonly keys: number;
  /** The values of 1.5 MiB that one transaction or one batch changes. */
  readonly largeValues: number;
}

/** Sends `METHOD PATH`, and rejects unless the answer has the expected status. */
export type Http = (
  line: string,
  options?: {
    readonly body?: string | Buffer;
    readonly type?: string;
    readonly accept?: string;
    readonly status?: number;
  },
) => Promise<void>;

type Send = () => Promise<unknown>;

/** One request at its limit. `prepare` stores what it needs, and returns the function that sends it. */
interface Trial {
  readonly name: string;
  readonly prepare: () => Promise<Send>;
}

const times = <Item>(length: number, item: (index: number) => Item): Item[] =>
  Array.from({ length }, (_, index) => item(index));

/** As many parts as fit, with commas between them. */
function partsOf(bytes: number, part: (name: string) => string): string {
  const parts: string[] = [];
  for (let left = bytes; left > 0; left -= (parts.at(-1) as string).length + 1)
    parts.push(part(parts.length.toString(36)));
  return parts.join();
}

/** The shapes of JSON that cost most for their size. */
const DOCUMENTS = {
  numbers: (bytes: number) => `{"a":[${partsOf(bytes, () => "0")}]}`,
  names: (bytes: number) => `{${partsOf(bytes, (name) => `"${name}":0`)}}`,
  nesting: (bytes: number) => `{"a":[${partsOf(bytes, () => "[".repeat(120) + "]".repeat(120))}]}`,
};

/** Stores the data that several trials share, each at its first use. */
class Stock {
  readonly #client: Kvd["client"];
  readonly #stored = new Set<string>();

  constructor(client: Kvd["client"]) {
    this.#client = client;
  }

  /** Each ten keys share a folder. */
  async keys(prefix: string, count: number, value: string, lifetime = {}): Promise<void> {
    if (this.#stored.has(prefix)) return;
    this.#stored.add(prefix);
    const batch = Math.max(1, Math.min(2000, Math.floor(1e6 / (value.length + 1))));
    for (let first = 0; first < count; first += batch) {
      const keys = times(Math.min(batch, count - first), (at) => keyOf(prefix, first + at));
      await this.#client.putAll(
        keys.map((key) => [key, value, lifetime]),
        PATIENT,
      );
    }
  }
}

function keyOf(prefix: string, index: number): string {
  return `${prefix}${Math.floor(index / 10)}/${index % 10}`;
}

function trial(name: string, send: Send, store?: () => Promise<unknown>): Trial {
  return { name, prepare: async () => (store === undefined ? send : store().then(() => send)) };
}

export function trialsOf(kvd: Kvd, http: Http, sizes: Sizes): readonly Trial[] {
  const stock = new Stock(kvd.client);
  return [
    ...merges(kvd, http),
    ...largeValues(kvd, stock, sizes),
    ...bodies(http),
    ...reads(kvd, http, stock, sizes),
    ...deletes(kvd, http, stock, sizes),
  ];
}

function merges({ client }: Kvd, http: Http): readonly Trial[] {
  return Object.entries(DOCUMENTS).flatMap(([shape, documentOf]) => {
    const document = documentOf(DOCUMENT_BYTES);
    const store = () => client.put("document", document, PATIENT);
    const third = documentOf(TXN_BYTES_MAX / 3 - 4096);
    const steps = times(
      3,
      (at) => `{"op":"json-merge","key":"${shape}${at}","arg":${at === 0 ? third : JSON.stringify(third)}}`,
    );
    return [
      trial(
        `json-merge: 1.5 MiB of ${shape} into as much`,
        () => http("PATCH /v1/kv/document", { body: document, type: "application/merge-patch+json" }),
        store,
      ),
      trial(`json-merge: 4 MiB of ${shape} in an HTTP transaction`, () =>
        http("POST /v1/txn", { body: `{"then":[${steps}]}` }),
      ),
    ];
  });
}

function largeValues({ client }: Kvd, stock: Stock, { largeValues: count }: Sizes): readonly Trial[] {
  const document = DOCUMENTS.numbers(DOCUMENT_BYTES);
  const store = () => stock.keys("large/", count, document);
  const keys = times(count, (at) => keyOf("large/", at));
  const txn = (step: (key: string) => TxnDo) => () => client.txn({ do: keys.map(step) }, PATIENT);
  const patch = { op: "json-merge", argument: '{"b":1}' } as const;
  const append = { op: "append", argument: " " } as const;
  const compares = keys.map((key) => ({ key, value: "", is: "!=" as const }));
  return [
    trial("put: 1.5 MiB", () => client.put("value", document, PATIENT)),
    trial(`txn: compare ${count} large values`, () => client.txn({ if: compares, do: [] }, PATIENT), store),
    trial(
      `txn: append to ${count} large values`,
      txn((key) => ({ modify: key, ...append })),
      store,
    ),
    trial(
      `txn: patch ${count} large documents`,
      txn((key) => ({ modify: key, ...patch })),
      store,
    ),
    trial(
      `batch: ${count} patches of a large document`,
      () => Promise.all(keys.map(() => client.modify(keyOf("large/", 0), patch, PATIENT))),
      store,
    ),
    trial(
      `txn: delete ${count} large values`,
      txn((key) => ({ delete: key })),
      store,
    ),
  ];
}

function bodies(http: Http): readonly Trial[] {
  const post = (name: string, path: string, body: () => string | Buffer, options = {}) =>
    trial(`HTTP: ${name}`, () => http(`POST ${path}`, { body: body(), ...options }));
  const entries = (value: string) => times(SLOT_KEYS_MAX, (at) => [`set/${at}`, value] as const);
  const puts = times(TXN_OPERATIONS_MAX, (at) => ({
    op: "put",
    key: `batch/${at}`,
    value: "\n".repeat(4000),
  }));
  const small = '{"a":"b"}';
  const refused = { status: 400 };
  return [
    post("set 10,000 keys from JSON", "/kv/set-multi", () =>
      JSON.stringify(entries("v".repeat(370)).map(([key, value]) => ({ key, value }))),
    ),
    post(
      "set 10,000 keys from a form",
      "/kv/set-multi",
      () =>
        entries("%20".repeat(270))
          .map((pair) => pair.join("="))
          .join("&"),
      { type: FORM },
    ),
    post("1,000 puts with 8 MB of escapes", "/v1/batch", () => JSON.stringify({ operations: puts })),
    post("8 MiB of line ends", "/kv/set-multi", () => small.padStart(BODY_BYTES, "\r")),
    post("1.5 MiB of names as a value", "/kv/set?key=names", () => DOCUMENTS.names(DOCUMENT_BYTES)),
    post("1.5 MiB of & as a value", "/kv/set?key=marks", () => "&".repeat(VALUE_BYTES_MAX), { type: FORM }),
    post(
      "refuse 8 MiB that end in a bad byte",
      "/v1/txn",
      () => Buffer.alloc(BODY_BYTES, "\n").fill(0xff, BODY_BYTES - 1),
      refused,
    ),
    post(
      "refuse 8 MiB of nested operations",
      "/v1/txn",
      () => `{"then":[{"op":"txn","then":[${partsOf(BODY_BYTES - 4e6, () => '{"op":"get","key":"a"}')}]}]}`,
      refused,
    ),
    post("refuse 3 MiB of unknown fields", "/kv/rmw", () => DOCUMENTS.names(2 * VALUE_BYTES_MAX), refused),
  ];
}

function reads({ client, addresses }: Kvd, http: Http, stock: Stock, { keys }: Sizes): readonly Trial[] {
  let from = 0;
  const many = async () => {
    from ||= (await client.put("mark", "", PATIENT)).revision;
    await stock.keys("many/", keys, "v");
  };
  // JSON needs six characters for each of these bytes.
  const wide = () => stock.keys("wide/", SLOT_KEYS_MAX, "\x01".repeat(350));
  const versions = () => Promise.all(times(2000, () => client.put("versions", "v".repeat(1000), PATIENT)));
  const get = (name: string, path: () => string, store: () => Promise<unknown>, options = {}) =>
    trial(`HTTP: ${name}`, () => http(`GET ${path()}`, options), store);
  const node = addresses[0] as Address;
  const all = keys.toLocaleString("en-US");
  return [
    trial(
      "range: 10,000 keys, 4 MiB",
      () => client.range({ prefix: "wide/", limit: SLOT_KEYS_MAX, bytesMax: TXN_BYTES_MAX, ...PATIENT }),
      wide,
    ),
    get("list 10,000 keys, 4 MiB", () => `/v1/kv?prefix=wide/&limit=10000&max_bytes=${TXN_BYTES_MAX}`, wide),
    trial(
      "HTTP: a transaction reads 9,000 keys",
      () => http("POST /v1/txn", { body: '{"then":[{"op":"range","prefix":"wide/","limit":9000}]}' }),
      wide,
    ),
    get("list 10,000 names", () => "/kv/keys?prefix=many/", many),
    get(`stream ${all} keys`, () => "/v1/kv?prefix=many/", many, { accept: "application/x-ndjson" }),
    get(`count ${all} keys`, () => "/v1/kv?prefix=many/&count_only", many),
    get(`list the past behind ${all} newer keys`, () => `/v1/kv?prefix=many/&revision=${from}`, many),
    get(`du of ${all} keys`, () => "/v1/usage?prefix=many/&depth=16&limit=1000&keys", many),
    get("diff of 10,000 keys", () => `/v1/diff?prefix=many/&from=${from}&limit=10000`, many),
    get(`plan a restore of ${all} keys`, () => `/v1/restore?prefix=many/&from=${from}`, many),
    get("history of a key", () => "/v1/kv/versions/history?limit=1000", versions),
    trial(
      "operator: a page of the log",
      async () =>
        client.operator.log(
          node,
          { from: ((await client.status(node)).firstKept + 1) as Slot, limit: LOG_PAGE_SLOTS_MAX },
          PATIENT,
        ),
      many,
    ),
    trial("operator: scrub", () => client.operator.scrub(node, PATIENT), many),
  ];
}

function deletes({ client }: Kvd, http: Http, stock: Stock, { keys }: Sizes): readonly Trial[] {
  const all = keys.toLocaleString("en-US");
  let leaseId = 0;
  let revision = 0;
  const deleteAtOnce = async () => {
    revision ||= (await client.txn({ do: [{ deleteRange: { start: "many/", end: "many0" } }] }, PATIENT))
      .revision;
  };
  const many = () => stock.keys("many/", keys, "v");
  const deleted = () => many().then(deleteAtOnce);
  const leased = async () => {
    leaseId = (await client.grantLease({ ttlMs: 3_600_000, ...PATIENT })).leaseId;
    await stock.keys("leased/", keys, "v", { leaseId });
  };
  return [
    trial(`txn: delete ${all} keys`, deleteAtOnce, many),
    trial(
      `HTTP: watch a delete of ${all} keys`,
      () => http(`GET /v1/watch?prefix=many/&from=${revision}&prev`),
      deleted,
    ),
    trial(
      `delete a prefix of ${all} keys`,
      () => client.deleteRange({ prefix: "range/", ...PATIENT }),
      () => stock.keys("range/", keys, "v"),
    ),
    trial(`revoke a lease of ${all} keys`, () => client.revokeLease(leaseId, PATIENT), leased),
    trial("compact all history", () => client.compact(revision, PATIENT), deleted),
  ];
}
