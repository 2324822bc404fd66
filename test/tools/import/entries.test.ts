import t from "tap";
import { hintedMessage } from "../../../src/cli/shared/program/hints.ts";
import { entriesIn, type ReadOptions } from "../../../src/tools/import/entries.ts";
import { lineOfEntry } from "../../../src/tools/import/entry.ts";
import { formatOfFile, type ImportFormat } from "../../../src/tools/import/format.ts";

/** Those of the last read. */
const warnings: string[] = [];

async function read(format: ImportFormat, text: string | Uint8Array, options: Partial<ReadOptions> = {}) {
  const bytes = Buffer.from(text as string);
  async function* pieces(): AsyncGenerator<Uint8Array> {
    yield bytes.subarray(0, 1);
    for (let at = 1; at < bytes.length; at += 50_000) yield bytes.subarray(at, at + 50_000);
  }
  warnings.length = 0;
  const defaults = { isNamed: true, hasHeader: true, isTsv: false, isLiteral: false, check: () => {} };
  const entries = await entriesIn(pieces, {
    ...defaults,
    tree: undefined,
    format,
    warn: (one) => warnings.push(one),
    ...options,
  });
  const found: string[] = [];
  for await (const { entry } of entries()) found.push(`${Buffer.from(entry[0])}=${Buffer.from(entry[1])}`);
  return found;
}

const refusal = (...input: Parameters<typeof read>) => read(...input).then(() => "accepted", hintedMessage);

const ETCD = `{"header":{"revision":4},"kvs":[{"key":"YQ==","create_revision":2,"mod_revision":2,"version":1,"value":"MQ=="}],"count":1}`;
/** The output of `kvcli range -o json`. Key and value happen to be valid base64. */
const RECORD = '{"key":"mode","value":"true","create_revision":2,"mod_revision":2,"version":1}';
const CONSUL = '[\n\t{\n\t\t"key": "a",\n\t\t"flags": 0,\n\t\t"value": "MQ=="\n\t}\n]\n';

t.test("a file's extension selects the format, and jsonl is the default", async (t) => {
  for (const [format, names] of [
    ["json", ["a.json", "A.JSON", ".env.json"]],
    ["csv", ["a.csv", "a.tsv"]],
    ["env", [".env", "app.ENV", "dir/.env.production"]],
    ["properties", ["a.properties"]],
    ["jsonl", ["", "-", "a.jsonl", "a.txt", "a.csv/dump", ".env.d/dump", ".env.jsonl"]],
  ] as const)
    for (const name of names) t.equal(formatOfFile(name), format, name);
});

t.test("a file reads the same however it was saved", async (t) => {
  for (const [format, text, found] of [
    ["jsonl", '{"key":"a","value":"1"}\n\n{"key":"b","value":"2"}\n', ["a=1", "b=2"]],
    ["jsonl", `${RECORD}\n`, ["mode=true"]],
    ["json", '{"key":"a","value":"1"}\n{"key":"b","value":"2"}\n', ["a=1", "b=2"]],
    ["json", '[\n  {"Key":"a","Value":"1"}\n]\n', ["a=1"]],
    ["json", '{"items":[{"key":"a","value":"1"}],"count":1,"more":false,"next":null}', ["a=1"]],
    ["json", `{"kind":"records","v":1,"records":[${RECORD}]}`, ["mode=true"]],
    ["json", '{\n"a":"1","b":2.10,"c":false}', ["a=1", "b=2.10", "c=false"]],
    ["json", '{"header":"top","kvs":"2"}', ["header=top", "kvs=2"]],
    ["json", '{"host":"db","key":"abc"}', ["host=db", "key=abc"]],
    ["consul", CONSUL, ["a=1"]],
    ["consul", '[{"Key":"a","Value":"MQ==","ModifyIndex":4},{"Key":"b/","Value":null}]', ["a=1", "b/="]],
    ["etcd", ETCD, ["a=1"]],
    ["etcd", '{"header":{"revision":4}}', []],
    ["etcd", JSON.stringify(JSON.parse(ETCD).kvs), ["a=1"]],
    ["etcd", '{"key":"YQ==","value":null}\n{"key":"Yg==","value":"MQ=="}\n', ["a=", "b=1"]],
    ["csv", "key,value\na,\u00a0x\u3000\nb,\t\n", ["a=\u00a0x\u3000", "b=\t"]],
    ["csv", 'key,value\na,"x, y"\t\nb," "\n', ["a=x, y", "b= "]],
    ["csv", "key,value,ttl_ms\na,NA,NA\nb,2,1e+05\n", ["a=NA", "b=2"]],
    ["env", "; note\nDSN=host=db port=5432\n", ["DSN=host=db port=5432"]],
    ["env", "A='C:\\dir\\'\nB=D:\\dir\\\nC='x'\n", ["A=C:\\dir\\", "B=D:\\dir\\", "C=x"]],
    ["csv", 'Key;Value\na;"1;5 ""x"""\n\nb;\n;\n', ['a=1;5 "x"', "b="]],
    ["csv", "key,value,\na,1,\n   \nb,2,\n", ["a=1", "b=2"]],
    ["csv", "sep=;\nkey;value\na;1,5\n", ["a=1,5"]],
    ["csv", "value\tkey\n\ta\n", ["a="]],
    ["csv", 'key, value, TTL ms\na, "x, ""y""", 100\nb, 2,\n', ['a=x, "y"', "b=2"]],
    ["csv", 'key,value\na , two words \nb," 2"\nc,5" disk\n', ["a=two words", "b= 2", 'c=5" disk']],
    ["csv", '"","name","value"\n"1","a",1\n"2","Total",2\n', ["a=1", "Total=2"]],
    ["redis", '"a","1","b","line\\nend \\"x\\" \\xc3\\xa9"\n', ["a=1", 'b=line\nend "x" é']],
    ["redis", '"ERROR","none"\n', ["ERROR=none"]],
    ["env", 'A="1" # one\nB=2\u00a0\n__proto__=3\napp/c=4', ["A=1", "B=2", "__proto__=3", "app/c=4"]],
    ["env", "PORT=80 # web\nNONE= # unset\nLAST=", ["PORT=80", "NONE=", "LAST="]],
    ["env", `A="one\n\ntwo" # c\nB='\n{"a": "#$x"}\n'\nC=3`, ["A=one\n\ntwo", 'B=\n{"a": "#$x"}\n', "C=3"]],
    [
      "env",
      "# settings\nexport A = two words\nURL=http://x/?a=1&b=2\n",
      ["A=two words", "URL=http://x/?a=1&b=2"],
    ],
    ["env", String.raw`A="one\r\ntwo"`, ["A=one\r\ntwo"]],
    ["env", 'A=C:\\new\nB="C:\\Users"\nC=it\'s 5$', ["A=C:\\new", "B=C:\\Users", "C=it's 5$"]],
    ["properties", "a=one \\\n  two\nb:é\n", ["a=one two", "b=é"]],
  ] as const) {
    const windows = `\ufeff${text.replaceAll("\n", "\r\n")}`;
    for (const saved of [text, windows, Buffer.from(windows, "utf16le")])
      t.same([await read(format, saved), warnings], [found, []], text);
  }
});

t.test("invalid or ambiguous input is refused with its position and cause", async (t) => {
  for (const [format, text, says] of [
    ["jsonl", '```\n{"key":"a","value":"1"}\n```\n', /line 1 is not JSON/],
    ["jsonl", '{"key":"a","value":"1"}\n{"key":"b","value":NaN}\n', /line 2 is not JSON: .*character/],
    ["jsonl", '{"key":"a","value":"1","value":"2"}\n', /line 1 is not JSON: .*value/],
    ["jsonl", '{"key":"a","value":"1","Value":"2"}\n', /line 1 has a field in two spellings/],
    ["jsonl", '{"key":"a","value":"1","version":"2.4"}', /unknown field 'version'/],
    ["jsonl", '{"key":"","value":"1"}', /^line 1: .*empty/],
    ["json", '[\n{"key":"a","value":"1"},\n]', /not JSON: .*at line 3, character 1/],
    ["json", '[{"key":"a","value":"1"}', /not JSON: an array is not closed.*truncated/],
    ["json", CONSUL, /unknown field 'flags'/],
    ["json", '{"items":[{"key":"a","value":"1"}],"more":true}', /export is incomplete/],
    ["json", '{"host":"db","port":"5432","items":[]}', /'host' would be lost/],
    ["json", '{"records":[{"key":"a","value":"1"}],"items":[]}', /'records' would be lost/],
    ["json", '{"host":"db","key":"a","value":"1"}', /a key and a value is one entry.*'host'/],
    ["json", '{"db":{"port":1}}', /nested JSON.*jq to_entries/],
    ["json", '[{"key":"db","value":null}]', /null value/],
    ["json", `[${"1,".repeat(4_000_001)}1]`, /exceeds 4000000 fields/],
    [
      "etcd",
      '{"header":{},"kvs":[{"key":"YQ=="}],"count":1}',
      /none of the keys has a value: omit --keys-only/,
    ],
    ["etcd", '{"header":{"revision":4},"count":5}', /declares 5 keys but contains 0/],
    ["etcd", '{"key":"a","value":"1"}', /is not base64/],
    ["etcd", "", /not JSON/],
    ["consul", '{"mode":"prod"}', /does not export such an object.*jq to_entries/],
    ["csv", "Setting,Default\nport,80\n", /no header with the columns key and value.*--no-header/],
    ["csv", "key,ttl_ms\na,100\n", /no header with the columns key and value/],
    ["csv", "```\nkey,value\na,1\n```\n", /line 4 has too few fields/],
    ["csv", 'key,value,\na,"1\n2",\nb,1,5\n', /line 4 has more fields than there are columns/],
    ["csv", "key,value,remark\na,1,5,\n", /line 2 has more fields than there are columns/],
    ["csv", "a,1\nname,value\nb,2\n", /line 1 is above the header in line 2/],
    ["csv", "key,value\na,1\nTotal,1\n", /line 3: 'Total' may be a totals row/],
    ["csv", 'key,value\na,"1\nb,2\n', /line 2 is not valid CSV.*missing quote/],
    ["csv", "key,value,Value\na,1,2\n", /'Value' is a second column/],
    ["csv", "key,value,TTL\na,1,60\n", /'TTL' may be a lifetime/],
    ["csv", "key,value\na,1\n\ufeffkey,value\nb,2\n", /line 3 repeats the header/],
    ["csv", "key;value;ttl_ms\na;1;60.000\n", /line 2 has a ttl_ms that is not a non-negative integer/],
    ["csv", "key,value\n\u200ba,1\n", /line 2: the key .* has an invisible character/],
    ["csv", Buffer.from("key,value\na,Jos\xe9\n", "latin1"), /not UTF-8 text: save it as UTF-8/],
    ["redis", '"a","1","b"\n', /3 fields: expected alternating names and values/],
    ["redis", '"a",NULL,"b","2"\n', /a value is NULL/],
    ["redis", 'ERROR,"NOAUTH a password is needed"\n', /Redis refused the command: "NOAUTH/],
    ["env", "A=1\nB\n", /line 2 is not NAME=VALUE/],
    ["env", "//A=1\n", /line 1 is not NAME=VALUE/],
    ["env", "export A=1 B=2\n", /line 1: A has .* a shell interprets/],
    ["env", "A='C:\\dir\\'\n# the users'\nB=2\n", /line 1: A has \\', where a shell ends the value/],
    ["env", String.raw`A=".\new"`, /a line break or part of a path/],
    ["env", String.raw`A="CORP\robert"`, /a line break or part of a path/],
    ["csv", "key,value\nsep, \n", /line 2 has a value of only spaces/],
    ["csv", "key,value\na\u00a0,1\n", /line 2: the key .* has an invisible character/],
    ["csv", "key,value,ttl_ms\na,1,1.23E+08\n", /line 2 has a ttl_ms that is not/],
    ["csv", Buffer.from("key,value\n", "utf16le"), /NUL byte, so it is not UTF-8/],
    ["jsonl", Buffer.from("{}\n", "utf16le"), /NUL byte, so it is not UTF-8/],
    ["json", '[{"Name":"a","Value":"1"}]', /has a name but no key: rename/],
    ["json", ETCD, /export from etcd.*add --format etcd$/],
    ["properties", Buffer.from("#f\xfcr\na=1\n", "latin1"), /not UTF-8.*iconv -f ISO-8859-1/],
    ["properties", Buffer.from("\xff\xfea\0=\x001\0\n\0bb=2\r\n", "latin1"), /another encoding appended/],
    ["env", "A=1\nB=x#y\n", /line 2: a # may begin a comment/],
    ["env", 'A="1\n2"\n\nB=#3\n', /line 4: a # may begin a comment/],
    ["env", "A=1\nB='x\n", /line 2: the quote is not closed/],
    ["env", 'A="x\nB="y"\n', /line 1: the quote is not closed, or text follows it/],
    ["env", String.raw`DIR="C:\new"`, /DIR has .* a line break or part of a path/],
    ["properties", "\na=\\user", /^line 2 has a malformed .*for a backslash/],
    ["properties", Buffer.from("a=1\n", "utf16le"), /not UTF-8 text: save it as UTF-8/],
  ] as const)
    t.match(await refusal(format, text), says, String(text).slice(0, 80));
});

t.test("the contents never select another format, and the error names --format", async (t) => {
  for (const text of [CONSUL, ETCD, "key,value\na,1\n", "A=1\n", '"a","1","b","2"\n', '{"a":"1"}'])
    t.match(await refusal("jsonl", text, { isNamed: false }), /read as jsonl, and --format selects/, text);
  t.match(await refusal("json", CONSUL, { isNamed: false }), /read as json, and --format selects/);
});

t.test("an error that another format would not fix does not name --format", async (t) => {
  for (const [format, text] of [
    ["jsonl", '{"key":"a","value":"1"}\n{"key":'],
    ["json", '[{"key":"a","value":null}]'],
    ["csv", "key,value\na\n"],
    ["env", "A=x#y\n"],
  ] as const)
    t.notMatch(await refusal(format, text, { isNamed: false }), /accepted|--format/, text);
});

t.test("a quoted field keeps its line endings, and dotenv's value does not", async (t) => {
  for (const end of ["\n", "\r\n", "\r"])
    t.same(await read("csv", `key,value${end}a,"p\r\nq\rr\n"${end}b,2`), ["a=p\r\nq\rr\n", "b=2"]);
  t.same(await read("env", "A='p\r\nq\rr'"), ["A=p\nq\nr"]);
});

t.test("spaces are an empty value in a padded table, with a warning", async (t) => {
  t.same(await read("csv", "key, value, ttl_ms\na, , \n"), ["a="]);
  t.match(warnings, { length: 1, 0: /^line 2 has a value of only spaces/ });
});

t.test("an export imports whatever its keys and values look like", async (t) => {
  for (const format of ["json", "jsonl"] as const)
    for (const key of ["user", "YQ=="]) {
      const line = lineOfEntry([Buffer.from(key), Buffer.from("aGk="), {}]);
      t.same(await read(format, `${line}\n`, { isNamed: false }), [`${key}=aGk=`]);
    }
});

t.test("etcd's records are told from kvd's without padding", async (t) => {
  const record = '{"key":"Zm9v","create_revision":4,"mod_revision":4,"version":1,"value":"YmFy"}';
  t.match(await refusal("jsonl", record, { isNamed: false }), /an etcd record.*--format consul or etcd/);
  t.match(await refusal("json", `[${record}]`, { isNamed: false }), /an etcd record/);
  t.same(await read("etcd", record), ["foo=bar"]);
  t.same(await read("json", `[${RECORD}]`, { isNamed: false }), ["mode=true"]);
});

t.test("JSON that is also a valid dump needs a named format, which alone decides on decoding", async (t) => {
  const unnamed = { isNamed: false };
  const [consul, etcd] = ['{"key":"a","value":"MQ=="}', '{"key":"YQ==","value":"MQ=="}'];
  t.match(await refusal("json", `[${consul}]`, unnamed), /--format consul or etcd/);
  t.match(await refusal("jsonl", etcd, unnamed), /--format consul or etcd/);
  t.match(await refusal("json", '{"a":"MQ=="}', unnamed), /decode it with jq.*, or add --format json/);
  t.same(await read("json", `[${consul}]`), ["a=MQ=="]);
  t.same(await read("consul", `[${consul}]`), ["a=1"]);
  t.same(await read("jsonl", etcd), ["YQ===MQ=="]);
  t.same(await read("etcd", etcd), ["a=1"]);
  t.same(await read("jsonl", consul, unnamed), ["a=MQ=="], "kvd exports such values");
  t.same(await read("json", '{"a":"true","b":"8080"}', unnamed), ["a=true", "b=8080"]);
  t.same(await read("json", '{"a":"MQ==","b":"x"}', unnamed), ["a=MQ==", "b=x"]);
});

t.test("shell syntax in an environment file is refused, unless it is declared as text", async (t) => {
  for (const [written, value] of [
    ["$HOME/x", "$HOME/x"],
    ["-Xmx1g \\", "-Xmx1g \\"],
    ['"say \\"hi\\""', 'say \\"hi\\"'],
    ['"a\\\\b"', "a\\\\b"],
    ["`date`", "date"],
  ] as const) {
    t.match(await refusal("env", `A=${written}\n`), /^line 1: A has .*--literal/, written);
    t.same(await read("env", `A=${written}\n`, { isLiteral: true }), [`A=${value}`], written);
  }
});

t.test("a table without a header has exactly a key and a value", async (t) => {
  const headerless = { hasHeader: false };
  t.same(await read("csv", "key,value\nb,\n", headerless), ["key=value", "b="]);
  t.same(await read("csv", "a\t1\n", headerless), ["a=1"]);
  t.match(await refusal("csv", "a;1,5\nb;2,5\n", headerless), /not clearly one key and one value/);
  t.match(await refusal("csv", "a,1\nb,2,3\n", headerless), /line 2 has more fields/);
});

t.test("whatever is left out causes a warning", async (t) => {
  for (const [format, text, says] of [
    ["csv", "Settings of app,\n,\nkey,value\na,1\n", /^line 1 is above the header/],
    ["csv", '#TYPE System.Object\n"Name","Value"\n"a","1"\n', /^line 1 is above the header/],
    ["csv", 'Remark,key,value\n"first, of all",a,1\n', /'Remark' is not imported/],
    ["csv", '"Name","Key","Value"\n"b","a","1"\n', /'Name' is not imported/],
    ["env", "a=0\na=1\n", /^line 2: a is duplicated/],
    ["properties", "a=0\na=1\n", /^line 2: a is duplicated/],
    ["consul", CONSUL.replace("0", "7"), /no place for Consul's flags/],
  ] as const) {
    t.same(await read(format, text), ["a=1"], text);
    t.match(warnings, { length: 1, 0: says }, text);
  }
});

// With quadratic time each of these would take hours, and the test would never end.
t.test("long runs of odd characters are read or refused", async (t) => {
  const run = " ".repeat(1_500_000);
  t.equal((await read("csv", `key,value\na,${run}x${run}y${run}\nb, 1\n`))[0]?.length, run.length + 4);
  t.equal((await read("env", `A=x${run}y${run}\n`))[0]?.length, run.length + 4);
  t.equal((await read("env", `A="x${run}y"${run}\n`))[0]?.length, run.length + 4);
  await t.rejects(read("env", `${run}export${run}A${run}`), /not NAME=VALUE/);
  await t.rejects(read("redis", `"a",${run}x${run}"`), /not redis-cli --csv output/);
});

t.test("a row, a setting or a field that is too long is refused before it is decoded", async (t) => {
  const long = "\\n".repeat(5_000_001);
  for (const [format, text] of [
    ["csv", `key,value\na,"${'""'.repeat(5_000_001)}"`],
    ["redis", `\n"a","${long}"`],
    ["env", `\na="${long}"`],
    ["properties", `\na=${long}`],
  ] as const)
    t.match(await refusal(format, text), /line 2 is longer than 10000000 characters$/, format);
  t.match(await refusal("json", "[".repeat(200)), /nested deeper than 128/);
  t.ok((await refusal("json", `[{"key":"${long}","value":""}]`)).length < 10_000, "the key is cut short");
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
  t.same(await read("properties", text), [
    "db.url=jdbc:h2:mem",
    "a b=c=café\t😀",
    "list=one,#two",
    "dir=C:\\",
    'quoted=="x" # y',
    "empty=",
  ]);
});

t.test("a null in a map gets no key, as in apply", async (t) => {
  t.strictSame(await read("json", '{"a":"1","b":null}'), ["a=1"]);
  t.match(warnings, [/"b" is null/]);
});
