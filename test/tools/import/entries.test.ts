import t from "tap";
import { hintedMessage } from "../../../src/cli/shared/program/hints.ts";
import { entriesIn } from "../../../src/tools/import/entries.ts";
import { IMPORT_FORMATS, type ImportFormat } from "../../../src/tools/import/format.ts";

/** Those of the last read. */
const warnings: string[] = [];

async function read(text: string | Uint8Array, format?: ImportFormat) {
  async function* pieces(): AsyncGenerator<Uint8Array> {
    const bytes = Buffer.from(text as string);
    yield bytes.subarray(0, 5);
    for (let at = 5; at < bytes.length; at += 50_000) yield bytes.subarray(at, at + 50_000);
  }
  warnings.length = 0;
  const source = await entriesIn(pieces(), (warning) => warnings.push(warning), format);
  const found: string[] = [];
  for await (const { entry } of source.entries)
    found.push(`${Buffer.from(entry[0])}=${Buffer.from(entry[1])}`);
  return { format: source.format, found };
}

const refusal = (text: string, format?: ImportFormat) =>
  read(text, format).then(() => "accepted", hintedMessage);

const ETCD = `{"header":{"revision":4},"kvs":[{"key":"YQ==","create_revision":2,"mod_revision":2,"version":1,"value":"MQ=="}],"count":1}`;
/** The output of `kvcli range -o json`. Key and value happen to be valid base64. */
const RECORD = '{"key":"mode","value":"true","create_revision":2,"mod_revision":2,"version":1}';
const CONSUL = '[\n\t{\n\t\t"key": "a",\n\t\t"flags": 0,\n\t\t"value": "MQ=="\n\t}\n]\n';

t.test("the input format is detected from its beginning, and parsed accordingly", async (t) => {
  for (const [format, text, found] of [
    ["jsonl", '{"key":"a","value":"1"}\n\n{"key":"b","value":"2"}\n', ["a=1", "b=2"]],
    ["json", '[\n  {"key":"a","value":"1"}\n]\n', ["a=1"]],
    ["json", '{"items":[{"key":"a","value":"1"}],"count":1,"more":false,"next":null}', ["a=1"]],
    ["json", '{"kind":"records","v":1,"records":[{"key":"a","value":"1"}]}', ["a=1"]],
    ["json", '{"a":"1","b":2}', ["a=1", "b=2"]],
    ["json", '{\n  "a": "1"\n}', ["a=1"]],
    ["json", `{"kind":"records","v":1,"records":[${RECORD}]}`, ["mode=true"]],
    ["jsonl", `${RECORD}\n`, ["mode=true"]],
    ["json", JSON.stringify(JSON.parse(ETCD).kvs), ["a=1"]],
    ["json", '{"header":"top","kvs":"2"}', ["header=top", "kvs=2"]],
    ["csv", 'key,value\na,"[\n{}]"\n', ["a=[\n{}]"]],
    ["csv", "key,value\n\u200ba,1\u200b\n\x1a", ["a=1"]],
    ["env", 'A="1" # one\nB=2\u00a0\n', ["A=1", "B=2"]],
    ["env", String.raw`DIR="C:\\new"`, [String.raw`DIR=C:\new`]],
    ["env", "PORT=80 # web\nNONE= # unset\nLAST=", ["PORT=80", "NONE=", "LAST="]],
    ["env", `A="one\n\ntwo" # c\nB='\n{"a": "#"}\n'\nC=3`, ["A=one\n\ntwo", 'B=\n{"a": "#"}\n', "C=3"]],
    ["redis", '"a","1","b","2"\u200b\n', ["a=1", "b=2"]],
    ["json", CONSUL, ["a=1"]],
    ["json", ETCD, ["a=1"]],
    ["csv", "key,value\na,1\n", ["a=1"]],
    ["csv", "a,1\nb,2\n", ["a=1", "b=2"]],
    ["csv", 'Key;Value\r\na;"1;5 ""x"""\r\n\r\nb;\r\n', ['a=1;5 "x"', "b="]],
    ["csv", "Settings of app,\n,\nkey,value,\na,1,\n", ["a=1"]],
    ["csv", "sep=;\nkey;value\na;1,5\n", ["a=1,5"]],
    ["csv", "key, value\na, 1\nb, two words\n", ["a=1", "b=two words"]],
    ["csv", "value\tkey\n1\ta\n", ["a=1"]],
    ["csv", 'key, value, TTL ms\na,"x, ""y""", 100\nb, 2,\n', ['a=x, "y"', "b=2"]],
    ["csv", 'a, "1,5"\nb, " 2"\n', ["a=1,5", "b= 2"]],
    ["csv", "level  , 3\ncolour , green\n", ["level=3", "colour=green"]],
    ["csv", "app/color,green\n", ["app/color=green"]],
    ["env", "A = two words\nURL=http://x/?a=1&b=2\n", ["A=two words", "URL=http://x/?a=1&b=2"]],
    ["csv", '"key","value","ttl_ms"\n"a","1",""\n', ["a=1"]],
    ["csv", "a,1\n   \nb,2\n", ["a=1", "b=2"]],
    ["csv", "constructor,1\nname,Ada\n", ["constructor=1", "name=Ada"]],
    ["redis", '"a","1","b","line\\nend \\"x\\" \\xc3\\xa9"\n', ["a=1", 'b=line\nend "x" é']],
    [
      "env",
      "# settings\nexport A=1\nB='two words'\nurl=http://x/?a=b\n",
      ["A=1", "B=two words", "url=http://x/?a=b"],
    ],
  ] as const) {
    t.same(await read(text), { format, found }, text);
    const saved = Buffer.from(`\ufeff${text.replaceAll(/\r?\n/g, "\r\n")}`, "utf16le");
    t.same(await read(saved), { format, found }, `as UTF-16: ${text}`);
  }
});

t.test("ambiguous input is refused with its position and advice", async (t) => {
  for (const [text, says] of [
    ['```\n{"key":"a","value":"1"}\n```\n', /line 1 is not JSON, but a later line is/],
    ['{"key":"a","value":"1",}\n', /line 1 is not JSON: .*at character 2\d/],
    ['{"key":"a","value":"1"}\n{"key":"b","value":NaN}\n', /line 2 is not JSON: .*character/],
    ['[\n{"key":"a","value":"1"},\n]', /not JSON: .*at line 3, character 1/],
    ["hello\n", /line 1 is not JSON.*--format.*etcdctl needs -w json/],
    ['[{"key":"a","value":"1"}', /not JSON: an array is not closed.*truncated/],
    ['{"items":[{"key":"a","value":"1"}],"more":true}', /export is incomplete/],
    ['{"header":{},"kvs":[{"key":"YQ=="}],"count":1}', /none of the keys has a value: omit --keys-only/],
    ["a,1\nb\n", /cannot find the key and value columns|expected a key and a value/],
    ["a;1,5\nb;2,5\n", /separated by ',' or by ';'/],
    ["key,value,owner\na,1,ops\n", /line 2: the column 'owner' is not one of/],
    ["```\nkey,value\na,1\n```\n", /line 4 has 1 field: expected a key and a value/],
    ["Report,\n,\na,1\n", /line 1: 'Report' has no value, and may be a title/],
    ["a,1\nb, 2\n", /line 2: the spaces around '2' may be padding or data/],
    ["key,value\na,1\nb,2 \n", /line 3: the spaces around '2'/],
    ["key,ttl_ms\na,100\n", /line 1 names a column 'key' but no column 'value'/],
    ["setting,value\na,1\n", /line 1 names a column 'value' but no column 'key'/],
    ["Details,,Values\nkey,value,ttl_ms\na,1,\n", /line 1 is above the header.*in line 2/],
    ["key,value\na,1\nTotal,1\n", /line 3: 'Total' may be a totals row/],
    ['key,value\na,"1\nb,2\n', /not valid CSV.*check for a missing quote/],
    ['"a","1","b"\n', /3 fields: expected alternating names and values/],
    ['"a",NULL,"b","2"\n', /a value is NULL/],
    ["A=1\nB=x#y\n", /line 2: a # may begin a comment/],
    ["A=1\nB='x\n", /line 2: a quote is not closed/],
    ['A="say \\"hi\\""\n', /line 1: text follows the closing quote/],
    ['{"key":"mode","mod_revision":2,"value":"true"}\n', /line 1 may be text from kvcli or base64/],
    ['"a","\\xc3\\xa9"\n', /--format redis or --format csv/],
    ["key,name,value\na,Ada,1\n", /both 'key' and 'name' may be the key column/],
    ["key,value\na,1\n\ufeffkey,value\nb,2\n", /line 3 repeats the header/],
    ["key;value;ttl_ms\na;1;60.000\n", /line 2 has a ttl_ms that is not a non-negative integer/],
    ["key,value\na\u00a0,1\n", /line 2: the spaces around 'a'/],
    ['A="1\n2"\n\nB=#3\n', /line 4: a # may begin a comment/],
    ['A="x\nB="y"\n', /line 1: text follows the closing quote/],
    ['{"host":"db","port":"5432","items":[]}', /'host' would be lost/],
    ['{"records":[{"key":"a","value":"1"}],"items":[]}', /'records' would be lost/],
    ['{"header":"top","kvs":[]}', /'header' would be lost/],
    ['{"kind":"List","items":[]}', /'kind' would be lost/],
    ['{"header":{"revision":4},"count":5}', /declares 5 keys but contains 0/],
    ['{"key":"a","value":"1","value":"2"}\n{"key":"b","value":""}\n', /line 1 is not JSON: .*value/],
    [`[${"1,".repeat(4_000_001)}1]`, /exceeds 4000000 fields/],
    ["A=1\nB\n", /line 2 is not NAME=VALUE/],
    ['{"db":{"port":1}}', /nested JSON.*jq to_entries/],
    ["db:\n  hosts: [a, b, c]\n  port: 1\n", /looks like YAML/],
    ["# app\n---\nport: 1\n", /looks like YAML/],
    ["[db]\nport=1\n", /looks like INI or TOML/],
    ['<?xml version="1.0"?>\n<a/>\n', /looks like XML/],
    ["a=one \\\n  two\n", /Java properties.*--format properties/],
    ["! note\na=1\n", /Java properties/],
    ["db.port: 1\n", /Java properties/],
  ] as const) {
    const error = await read(text).catch((thrown) => thrown);
    const told = { reason: error.reason, message: hintedMessage(error) };
    t.match(told, { reason: "usage", message: says }, text.slice(0, 80));
  }
});

t.test("a format can be forced", async (t) => {
  t.same((await read('[{"key":"a","value":"MQ=="}]', "consul")).found, ["a=1"]);
  t.same((await read('"a","1\\n"\n', "redis")).found, ["a=1\n"]);
  await t.rejects(read("a,1\n", "jsonl"), /line 1 is not JSON/);
});

t.test(
  "input with several possible meanings is refused, and the format that it names settles it",
  async (t) => {
    for (const [text, format, found] of [
      ['[{"Key":"a","Flags":7,"Value":"MQ=="}]', "consul", ["a=1"]],
      ['{"key":"a","value":"MQ==","flags":0}', "consul", ["a=1"]],
      ['[{"Key":"a","Value":"MQ=="}]', "consul", ["a=1"]],
      ['[{"Key":"a","Value":"AAEC"}]', "consul", ["a=\x00\x01\x02"]],
      ['[{"key":"a","value":"MQ=="},{"key":"b/","value":null}]', "consul", ["a=1", "b/="]],
      ['{"key":"a","value":"1","version":"2.4"}', "jsonl", ["a=1"]],
      ['{"key":"a","value":"1","revision":"beta"}', "jsonl", ["a=1"]],
      ["A=$HOME/x\n", "env", ["A=$HOME/x"]],
      ["export A=1 B=2\n", "env", ["A=1 B=2"]],
      ['A="a\\"\n', "env", ["A=a\\"]],
      ['A="one\\ntwo"\n', "env", ["A=one\ntwo"]],
      ["Setting,Default\nport,80\n", "csv", ["Setting=Default", "port=80"]],
      ["option;current setting\nport;80\n", "csv", ["option=current setting", "port=80"]],
    ] as const) {
      t.match(await refusal(text), new RegExp(`--format (?:json or )?${format}`), text);
      t.same([(await read(text, format)).found, warnings], [found, []], text);
    }
  },
);

t.test("unusual input with a clear meaning causes a warning", async (t) => {
  for (const [text, found, says] of [
    ["b,\nkey,value\na,1\n", ["a=1"], /^line 1 is above the header/],
    ["A=1\nA=2\n", ["A=2"], /^line 2: A is duplicated/],
    ['{"header":{"revision":"5","title":"x"}}', [], /etcd export, but has no keys/],
    ['{"records":[],"revision":7}', [], /'records' is read as the list of entries, and is empty/],
  ] as const) {
    t.same((await read(text)).found, found, text);
    t.match(warnings, { length: 1, 0: says }, text);
  }
  for (const text of [CONSUL, ETCD, RECORD, `A='$x \\n'\nB="a b" # c\nC=1 # d\n`]) {
    await read(text);
    t.same(warnings, [], text);
  }
});

t.test("a format is recognised whatever the length of its first line", async (t) => {
  const long = "1,".repeat(100_000);
  for (const [format, text] of [
    ["jsonl", `{"key":"a","value":"${long}"}\n{"key":"b","value":"2"}\n`],
    ["jsonl", `{"key":"a","value":"1${long}"}\n{"key":"b","value":"2"}\n`],
    ["json", `{"a":"${long}","b":"2"}`],
    ["redis", `"a","${long}","b","2"\n`],
    ["csv", `a,"${long}"\nb,2\n`],
  ] as const)
    t.match(await read(text), { format, found: { length: 2, 1: "b=2" } }, format);
});

// With quadratic time each of these would take hours, and the test would never end.
t.test("long runs of odd characters are read or refused", async (t) => {
  const run = " ".repeat(3_000_000);
  t.equal((await read(`key,value\na, x${run}y\nb, 1\n`)).found[0]?.length, run.length + 4);
  t.equal((await read(`A=x${run}y${run}\n`)).found[0]?.length, run.length + 4);
  await t.rejects(read(`"a",${run}x${run}"`, "redis"), /not valid redis-cli --csv output/);
});

t.test("a properties file is read as Java reads it", async (t) => {
  const text = String.raw`! a comment does not continue \
db.url = jdbc\:h2\:mem
a\ b\=c:caf\u00e9\t\uD83D\uDE00
list one,\
    #two
dir=C\:\\
quoted=="x" # y
empty`;
  t.same((await read(text, "properties")).found, [
    "db.url=jdbc:h2:mem",
    "a b=c=café\t😀",
    "list=one,#two",
    "dir=C:\\",
    'quoted=="x" # y',
    "empty=",
  ]);
  await t.rejects(read("\na=\\user", "properties"), /line 2: \\u requires four/);
});

t.test("a detected environment file is refused if Java would read other values", async (t) => {
  for (const text of ["url=a\\:b", "a=\\u00e9", 'a.b="x"', "a.b=x #y", `${"#\n".repeat(99_000)}a=\\=`]) {
    t.match(await refusal(`first=1\n${text}`), /Java properties.*--format properties/, text.slice(-20));
    t.equal(await refusal(text, "env"), "accepted");
  }
  for (const text of ["a.b=1\nc.d=2", "key,value\na.b:c,1\n"]) {
    await read(text);
    t.same(warnings, [], text);
  }
});

t.test("a list is decoded only if Consul's metadata identifies it", async (t) => {
  const bare = '{"key":"a","value":"MQ=="}';
  for (const [text, found] of [
    ['[{"Key":"a","Value":"MQ==","ModifyIndex":4}]', ["a=1"]],
    [`[${bare},{"key":"b","flags":0,"value":"Mg=="}]`, ["a=1", "b=2"]],
    [`[${bare},{"key":"b","value":"x"}]`, ["a=MQ==", "b=x"]],
    ['[{"key":"a","value":"true"}]', ["a=true"]],
  ] as const)
    t.same([(await read(text)).found, warnings], [found, []], text);
  t.same([(await read(`[${bare}]`, "json")).found, warnings], [["a=MQ=="], []]);
});

interface Pair {
  readonly key: string;
  readonly value: string | null;
}

const rows = (format: (pair: Pair) => string) => (pairs: readonly Pair[]) => pairs.map(format).join("\n");
const jsonLines = rows((pair) => JSON.stringify(pair));

/** What jq can make of a dump. */
const SHAPES: Readonly<Record<string, (pairs: readonly Pair[]) => string>> = {
  jsonLines,
  spacedLines: rows(({ key, value }) => `{ "value": ${JSON.stringify(value)}, "key": "${key}" }`),
  list: (pairs) => JSON.stringify(pairs, undefined, 2),
  page: (items) => JSON.stringify({ items }),
  object: (pairs) => JSON.stringify(Object.fromEntries(pairs.map(({ key, value }) => [key, value]))),
  csv: rows(({ key, value }) => `"${key}","${value ?? ""}"`),
  tsv: rows(({ key, value }) => `${key}\t${value ?? ""}`),
};

t.test("a reduced dump is refused, and a format decodes it or keeps it unchanged", async (t) => {
  for (const [name, shape] of Object.entries(SHAPES))
    for (const origin of ["etcd", "consul"] as const)
      for (const length of [1, 100, 101]) {
        const title = `${length} from ${origin} as ${name}`;
        const keys = Array.from({ length }, (_, index) => `app/${index}`);
        const pairs = keys.map((key) => ({ key: origin === "etcd" ? btoa(key) : key, value: btoa("one") }));
        const advice = await refusal(shape(pairs));
        const mayBeExport = origin === "consul" && name.endsWith("Lines");
        t.match(advice, mayBeExport ? /^accepted$/ : new RegExp(`--format ${origin} decodes them$`), title);
        const format = IMPORT_FORMATS.find((one) => advice.includes(`the format ${one} `));
        t.same(
          (await read(shape(pairs), format)).found,
          pairs.map(({ key, value }) => `${key}=${value}`),
          title,
        );
        t.same(
          await read(shape(pairs), origin),
          { format: origin, found: keys.map((key) => `${key}=one`) },
          title,
        );
      }
});

t.test("an empty value does not make an etcd dump pass for Consul's", async (t) => {
  const pairs = [
    { key: "YQ==", value: null },
    { key: "Yg==", value: "MQ==" },
  ];
  t.match(await refusal(JSON.stringify(pairs)), /--format etcd/);
  t.match(await read(jsonLines(pairs)).catch(hintedMessage), /line 1 has no value.*--format etcd/);
  for (const name of ["jsonLines", "list", "object"])
    t.same((await read(SHAPES[name]?.(pairs) ?? "", "etcd")).found, ["a=", "b=1"], name);
});

t.test("text, and values whose encoding is known, are not taken for base64", async (t) => {
  for (const text of [
    jsonLines([
      { key: "mode", value: "true" },
      { key: "port", value: "1401" },
    ]),
    jsonLines([
      { key: "YQ==", value: "MQ==" },
      { key: "Yg==", value: "some text" },
    ]),
    RECORD.replace("true", "MQ=="),
    ...[ETCD, CONSUL].map((dump) => dump.replace("MQ==", btoa("MQ=="))),
    "SECRET=MQ==\n",
  ]) {
    await read(text);
    t.same(warnings, [], text);
  }
  t.same(await read("IFS=,\nDIR=\n"), { format: "env", found: ["IFS=,", "DIR="] });
});

t.test("lines that are declared as a dump must be one", async (t) => {
  for (const text of ['{"key":"a","value":"1"}\n', "a,1\n"])
    await t.rejects(read(text, "etcd"), /is not base64/, text);
  await t.rejects(read("", "etcd"), /not JSON/);
});

t.test("a map of plain text is refused if it is declared as a dump", async (t) => {
  for (const format of ["etcd", "consul"] as const)
    for (const port of ["db.local", 8080, "8080", true])
      t.match(await refusal(JSON.stringify({ "db/port": port }), format), /--format json stores it/);
});

t.test("a reduced Consul dump of binary values is decoded", async (t) => {
  t.same((await read('{"a":"AAEC"}', "consul")).found, ["a=\x00\x01\x02"]);
});

t.test("the values of an object decide together whether they are decoded", async (t) => {
  const secret = "q83vEjRWeJCrze8SNFZ4kKvN7xI0VniQ";
  const words = ["prod", "WARN", "Info", "User", "8080", "readOnly", "/var/log", "3f786850e387550f"];
  for (const [values, outcome] of [
    ...words.map((word) => [[word], "plain text"] as const),
    [words, "plain text"],
    [["xK9mQ2vL", "MariaDB1", "iPadOS17"], "plain text"],
    [["DynamoDB", "prod", "10Gi", "IPv6", "myDB", "OAuth2ID"], "plain text"],
    [["5pel5pys", "ODA4MA=="], "accepted"],
    [["5pel", "MQ=="], "accepted"],
    [["5420"], "plain text"],
    [["MQ==", "db.local"], "plain text"],
    ...["MQ==", "b25l", "REVW", "AAEC", "5pel5pys", "5pel5pys6Kqe5pel6KqeQUJD", secret].map(
      (one) => [[one], "accepted"] as const,
    ),
    [[secret, ""], "accepted"],
    [[secret, "MQ==", "prod"], "accepted"],
    [["MQ==", "prod"], "both base64 and plain words"],
  ] as const) {
    const object = Object.fromEntries(values.map((value, at) => [`k${at}`, value]));
    t.match(await refusal(JSON.stringify(object), "consul"), outcome, values.join());
  }
});
