import t from "tap";
import { parseTxn } from "../../../../src/cli/kvcli/data/txn-text.ts";

const bytes = (words: string): Uint8Array => Buffer.from(words);

t.test("the one-line form is read as it looks", async (t) => {
  t.same(parseTxn("if rev(a)=5 && absent(b) then put a 1; del c else get a"), {
    if: [
      { key: bytes("a"), revision: 5, is: "=" },
      { key: bytes("b"), exists: false },
    ],
    do: [{ put: bytes("a"), value: bytes("1") }, { delete: bytes("c") }],
    else: [{ get: bytes("a") }],
  });
});

t.test("every compare and every operation has a form", async (t) => {
  t.same(parseTxn("if exists(a)&&create(b)<1 && version( c ) then ".replace("( c )", "(c) > 2")).if, [
    { key: bytes("a"), exists: true },
    { key: bytes("b"), createRevision: 1, is: "<" },
    { key: bytes("c"), version: 2, is: ">" },
  ]);
  t.same(parseTxn(`if value("a b") != 'x y' then`).if, [
    { key: bytes("a b"), value: bytes("x y"), is: "!=" },
  ]);
  t.same(parseTxn(`then set else then; rm --prefix p/; del --range a "b c"; get 'else' else`), {
    if: [],
    do: [
      { put: bytes("else"), value: bytes("then") },
      { deletePrefix: bytes("p/") },
      { deleteRange: { start: bytes("a"), end: bytes("b c") } },
      { get: bytes("else") },
    ],
    else: [],
  });
});

t.test("a number is added to, and a time is kept", async (t) => {
  t.same(parseTxn("then incr a; incr b -2 --ttl 1m; put c 1 --keep-ttl; put d 1 --ttl 1m --keep-ttl").do, [
    { modify: bytes("a"), op: "incr", argument: 1n },
    { modify: bytes("b"), op: "incr", argument: -2n, ttlMs: 60_000 },
    { put: bytes("c"), value: bytes("1"), keepTtl: true },
    { put: bytes("d"), value: bytes("1"), keepTtl: true, ttlMs: 60_000 },
  ]);
  t.same(parseTxn("then incr a @n", () => bytes("7\n")).do, [
    { modify: bytes("a"), op: "incr", argument: 7n },
  ]);
  t.throws(() => parseTxn("then incr a 1.5"), /'1.5' is not a 64-bit integer/);
});

t.test("a file has an operation on each line, and comments", async (t) => {
  const text = `
# swap the colours
if value(colour)=blue
   && exists(lock)
then
  put colour green   ;
  # and forget the lock
  del lock
else
  get colour
`;
  t.same(parseTxn(text), {
    if: [
      { key: bytes("colour"), value: bytes("blue"), is: "=" },
      { key: bytes("lock"), exists: true },
    ],
    do: [{ put: bytes("colour"), value: bytes("green") }, { delete: bytes("lock") }],
    else: [{ get: bytes("colour") }],
  });
});

t.test("a key that is put may live for a time, or as long as a lease", async (t) => {
  const put = { put: bytes("a"), value: bytes("1") };
  t.same(
    parseTxn("then put a 1 --ttl 1.5m; put a 1 --lease 7 ; put a 1 --ttl 100ms else put a 1 --ttl 1h").do,
    [
      { ...put, ttlMs: 90_000 },
      { ...put, leaseId: 7 },
      { ...put, ttlMs: 100 },
    ],
  );
  const quoted = [{ put: bytes("a"), value: bytes("--ttl") }];
  t.same(parseTxn("then put a '--ttl'").do, quoted, "in quotes it is the value");
  t.throws(() => parseTxn("then put a 1 --ttl 99999h"), /expected a duration from 100ms to 87600h/);
  for (const lifetime of [
    "--ttl",
    "--ttl 5",
    "--ttl 99ms",
    "--ttl 99999999h",
    "--lease",
    "--lease 0",
    "--lease x",
    "--ttl 1s --lease 7",
    "--lease 7 --ttl 1s",
    "--tll 1s",
  ])
    t.throws(
      () => parseTxn(`then put a 1 ${lifetime}`),
      { code: "usage", message: /^line 1, char/ },
      lifetime,
    );
});

t.test("an invalid transaction is a usage error with its position", async (t) => {
  const bad: readonly (readonly [string, RegExp])[] = [
    ["", /character 1: expected 'if' or 'then'/],
    ["put a 1", /expected 'if' or 'then'/],
    ["if then put a 1", /expected a condition/],
    ["if rev(a) then", /expected one of != = < >/],
    ["if rev(a)=x then", /expected an integer/],
    ["if rev(a)=-1 then", /expected an integer/],
    ["if age(a)=1 then", /'age' is not one of rev/],
    ["if rev(a)=1 put a 1", /character 13: expected 'if' or 'then'/],
    ["if rev(a)=1 && then", /expected a condition/],
    ["if rev(=1 then", /expected '\)'/],
    ["then put a", /expected a value/],
    ["then put\n a 1", /expected a key/],
    ["then put pp --ttl", /character 13: expected a value, not an option/],
    ["then put pp --ttl; get pp", /expected a value, not an option/],
    ["then put --lease 7", /expected a key, not an option/],
    ["then get --prefix", /expected a key, not an option/],
    ["then del --prefix --range", /expected a prefix, not an option/],
    ["then put a 1 2", /character 14: expected ';'/],
    ["then decr a", /'decr' is not one of put, incr, del, get/],
    ["then del --prefix", /expected a prefix/],
    ["then del --range a", /the end key/],
    ["then get a else get b else get c", /expected ';'|expected the end/],
    ['then put a "b', /a " is missing/],
  ];
  for (const [text, reason] of bad) t.throws(() => parseTxn(text), reason, text);
});

t.test("verbs may be in upper case, and a comment may follow an operation", async (t) => {
  t.same(
    parseTxn("IF ABSENT(K) THEN SET K V # new\nINCR n # count\nELSE GET K"),
    parseTxn("if absent(K) then put K V; incr n else get K"),
  );
});

t.test("an operator is never read as a part of the compared value", async (t) => {
  t.throws(() => parseTxn("if value(a)==on then del a"), /== is not one of/);
  t.throws(() => parseTxn("if value(a)>=5 then del a"), />= is not one of/);
  t.throws(() => parseTxn("if value(a)!=x&&absent(b) then del a"), /spaces around &&/);
  t.same(parseTxn("if value(a)='=on' then").if, [{ key: bytes("a"), value: bytes("=on"), is: "=" }]);
});

t.test("ranges, leases, kept parts and nested transactions have a form", async (t) => {
  const [a, b, prefix] = [bytes("a"), bytes("b"), bytes("p/")];
  t.same(parseTxn("if absent(--prefix p/) && rev(--range a b)<5 && lease(a)=7 && exists(--prefix) then").if, [
    { range: { prefix }, exists: false },
    { range: { start: a, end: b }, revision: 5, is: "<" },
    { key: a, leaseId: 7, is: "=" },
    { key: bytes("--prefix"), exists: true },
  ]);
  t.same(parseTxn("then range a b; range --prefix p/ --count --limit 0 --keys-only").do, [
    { range: { start: a, end: b } },
    { range: { prefix }, count: true, limit: 0, keysOnly: true },
  ]);
  t.same(parseTxn("then put a --keep-value --lease 7; put b end --keep-lease").do, [
    { put: a, keepValue: true, leaseId: 7 },
    { put: b, value: bytes("end"), keepLease: true },
  ]);
  t.same(parseTxn("then if exists(a) then get a else get b end else get end"), {
    if: [],
    do: [{ txn: { if: [{ key: a, exists: true }], do: [{ get: a }], else: [{ get: b }] } }],
    else: [{ get: bytes("end") }],
  });
  t.throws(() => parseTxn("then if exists(a) then get a"), /expected 'end'/);
  t.throws(() => parseTxn("if exists(a) then get a end"), /only after a nested 'if'/);
  t.throws(() => parseTxn(`then ${"if exists(a) then ".repeat(17)}`), /16 nested levels/);
});

t.test("after < and >, an unquoted integer is a number", async (t) => {
  const compared = (test: string) =>
    Reflect.get(parseTxn(`if value(a)${test} then del a`).if?.[0] ?? {}, "value");
  t.strictSame([" < 5", ">-7"].map(compared), [5n, -7n]);
  t.same(["<'5'", "=5", ">five"].map(compared), ["5", "5", "five"].map(bytes));
  t.throws(() => compared("<0.5"), /quote it/);
});

t.test("a prefix that ends with * is refused, unless that is escaped", async (t) => {
  for (const text of [
    'if absent(--prefix "d/*") then get a',
    "then del --prefix d/*",
    "then range --prefix 'd/*' --count",
  ])
    t.throws(() => parseTxn(text), /omit the trailing \*/, text);
  t.same(parseTxn(String.raw`then del --prefix "d/\x2a"; del --prefix *.example.com/`).do, [
    { deletePrefix: bytes("d/*") },
    { deletePrefix: bytes("*.example.com/") },
  ]);
});
