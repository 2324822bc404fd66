import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, symlinkSync, truncateSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import t from "tap";
import { sourceOf } from "../../../../src/cli/kvcli/config/apply-source.ts";
import { Arguments } from "../../../../src/cli/shared/program/command.ts";
import { VALUE_BYTES_MAX } from "../../../../src/core/base/limits.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";
import { tempDirectory } from "../../../framework/scope.ts";

async function read(source: string | string[], options: object = {}) {
  const args = new Arguments({ prefix: "p/", source: [source].flat(), ...options });
  const { values } = await sourceOf({ args, terminal: new FakeTerminal(), argv: [] });
  return Object.fromEntries(
    [...values].map(([key, value]) => [key.slice(2), Buffer.from(value).toString("latin1")]),
  );
}

function saved(files: Record<string, string | Uint8Array>): string {
  const directory = tempDirectory(t);
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), content);
  }
  return directory;
}

const readFile = (name: string, content: string | Uint8Array, options?: object) =>
  read(join(saved({ [name]: content }), name), options);

t.test("YAML scalars stay as written, however the file was saved", async (t) => {
  const text = `---
# comment
v: 1.10
on: no
007: 007
none:
quoted: "a\\tb"
text: |
  one
  password: *x
base: &base {host: a, port: 1}
db:
  <<: *base
  port: 2
list: [1.10, no, "7", {a: null}, False, ~]
flag: False
nothing: ~
word: "null"
bytes: !!binary /w==
edited: {!!merge <<: *base}
labels: {app.io/role: x}
empty: {}
---
`;
  const expected = {
    ...{ v: "1.10", on: "no", "007": "007", quoted: "a\tb", text: "one\npassword: *x\n" },
    ...{ "base/host": "a", "base/port": "1", "db/host": "a", "db/port": "2" },
    ...{ list: '[1.10,"no","7",{"a":null},false,null]', "empty/": "", flag: "False", word: "null" },
    ...{ bytes: "\xff", "edited/host": "a", "edited/port": "1", "labels/app.io~1role": "x" },
  };
  const windows = `\ufeff${text.replaceAll("\n", "\r\n")}`;
  for (const content of [text, windows, Buffer.from(windows, "utf16le")])
    t.strictSame(await readFile("c.YML", content), expected);
});

t.test("JSON is flattened, unless it is what kvd prints", async (t) => {
  const nested =
    '{"a":{"n":1.10,"big":12345678901234567890,"z":null},"items":[1, 2],"key":"k","value":"YQ=="}';
  t.strictSame(await readFile("c.json", nested), {
    ...{ "a/n": "1.10", "a/big": "12345678901234567890" },
    ...{ items: "[1,2]", key: "k", value: "YQ==" },
  });
  t.strictSame(await readFile("c.json", '{"bin":{"value_b64":"/w=="}}'), { bin: "\xff" });
  t.strictSame(await readFile("c.json", '{"a":{"value_b64":1234}}'), { "a/value_b64": "1234" });
  const page = '{"kind":"records","v":1,"revision":3,"items":[{"key":"p/a","value":"1"}]}';
  t.strictSame(await readFile("c.json", page, { strip: "p/" }), { a: "1" });
  t.strictSame(await readFile("c.json", page, { strip: "" }), { "p/a": "1" });
  await t.rejects(readFile("c.json", page), /already begins with p\/: add --strip p\//);
  t.strictSame(await readFile("c.json", '{"items":[{"key":"a","value":"1"}]}'), { a: "1" });
  t.strictSame(await readFile("c.json", '{"items":[]}'), {});
  t.strictSame(await readFile("c.json", '{"items":[{"id":1}]}'), { items: '[{"id":1}]' });
  const pair = '{"key":"k","value":"v"}';
  t.strictSame(await readFile("c.json", pair, { format: "json" }), { k: "v" });
  t.strictSame(await readFile("c.json", pair, { format: "yaml" }), { key: "k", value: "v" });
  const commented = '{ // one\n"url": "a//b", /* two */ "list": [1,], }';
  t.strictSame(await readFile("c.json", commented), { url: "a//b", list: "[1]" });
  const written = { "db/host": "a", "routes/": "", "a~1b": "c" };
  t.strictSame(await readFile("c.json", JSON.stringify(written)), written, "a file of watch --write");
  t.strictSame(await readFile("c.json", '{"a/b":1}', { format: "json" }), { "a/b": "1" });
  t.strictSame(await readFile("c.json", '{"a/b":1}', { format: "yaml" }), { "a~1b": "1" });
  t.strictSame(await readFile(".env", "A=1\n"), { A: "1" });
});

t.test("a file that is ambiguous or explosive is refused with its cause", async (t) => {
  const levels = Array.from(
    { length: 12 },
    (_, at) => `a${at + 1}: &a${at + 1} [${Array(9).fill(`*a${at}`)}]\n`,
  );
  for (const [name, text, cause] of [
    ["c.yaml", "a: 1\nb: 2\n'a': 3\n", /^line 3: a is given twice/],
    ["c.json", '{"a":{"b":1,"b":2}}', /"b" is given twice/],
    [".env", "A=1\nA=2\n", /A is given twice/],
    ["c.csv", "key,value\na,1\na,2\n", /a is given twice/],
    ["c.json", '{"a/b":1}', /can be a path or one name/],
    ["c.json", '{"/api":"a"}', /can be a path or one name/],
    ["c.yaml", "password: !s3cret!\n", /^(?!.*s3cret)line 1/],
    ["c.yaml", "a: !!omap [b: 1]", /a list of pairs/],
    ["c.yaml", "a: !vault {b: 1}", /tag is not supported/],
    ["c.yaml", 'a: "\\Us3cret12"', /^(?!.*s3c)line 1/],
    ["c.csv", "key,value\ns3cret\n", /^(?!.*s3cret)line 2/],
    ["c.properties", "a=\\\\u\nb=\\us3cret\n", /^(?!.*s3c)line 2/],
    ["c.yaml", `a0: &a0 []\n${levels.join("")}`, /aliases expand to too much data/],
    ["c.yaml", "a: &a\n  <<: *a\n", /an alias refers to itself/],
    ["c.yaml", `a: ${"[".repeat(1e6)}`, /^line 1: the nesting exceeds 128 levels$/],
    [
      "c.yaml",
      Array.from({ length: 2500 }, (_, at) => `${" ".repeat(at)}a:\n`).join(""),
      /^line 1\d\d: the nesting/,
    ],
    ["c.json", `{${'"a":1,'.repeat(4e6 + 1)}`, /exceeds 4000000 fields/],
    ["c.yaml", "a: *secret\n", /alias has no anchor/],
    ["c.yaml", "a: &secret\n", /anchor has no value/],
    ["c.yaml", "a: !vault x\n", /tag is not supported/],
    ["c.yaml", "a: {{ x }}\n", /put it in quotes/],
    ["c.yaml", "a: 1\n---\nb: 2\n", /^line 2: a second document.*apply its directory/],
    ["c.yaml", "a:\n\tb: 1\n", /^line 2: Tabs/],
    ["c.yaml", "password: >s3cret\n", /^(?!.*s3cret)line 1/],
    ["c.json", '{"header":{"revision":5}}', /an export from etcd/],
    ["c.json", '{"key":"k","value":"v"}', /two settings or one record/],
    ["c.yaml", "- a\n", /not a map/],
    ["c.jsonl", '{"key":"a","value":"1","ttl_ms":1000}\n', /has a lease or a TTL/],
  ] as const)
    await t.rejects(readFile(name, text), cause);
});

t.test("the limit of 256 MiB is for all sources together", async (t) => {
  const files = Array.from({ length: 90 }, (_, at) => [`${at}`, ""] as const);
  const directory = saved(Object.fromEntries(files));
  for (const [name] of files) truncateSync(join(directory, name), VALUE_BYTES_MAX);
  const args = (...source: string[]) => new Arguments({ prefix: "p/", source });
  const run = { terminal: new FakeTerminal(), argv: [] };
  t.equal((await sourceOf({ ...run, args: args(directory) })).values.size, 90);
  await t.rejects(sourceOf({ ...run, args: args(directory, directory) }), /exceeds 268435456 bytes/);
});

t.test("a directory has a key for each file that is not hidden, with its bytes", async (t) => {
  const files = {
    a: "x\r\n",
    "d/b.yaml": Uint8Array.of(0, 255),
    "d/empty": "",
    ".git/config": "x",
    "d/.swp": "x",
  };
  const directory = saved({ ...files, "..data/mounted": "m" });
  symlinkSync("..data/mounted", join(directory, "mounted"));
  symlinkSync("d", join(directory, "e"));
  const below = (name: string) => ({ [`${name}/b.yaml`]: "\0\xff", [`${name}/empty`]: "" });
  t.strictSame(await read(directory), { a: "x\r\n", ...below("d"), ...below("e"), mounted: "m" });
});

t.test("a later source wins, and its null removes a setting", async (t) => {
  const directory = saved({
    "base.yaml": "db: {host: a, password: b}\ncache: {size: 1}\nlist: [1, 2]",
    "prod.json": '{"db": {"password": null}, "cache": "off", "list": [3]}',
    "files/db/ca": "x",
    "empty.yaml": "",
    "generated/.gitkeep": "",
    "broken.yaml": "a: [",
  });
  const layers = (names: string, options?: object) =>
    read(
      names.split(" ").map((name) => join(directory, name)),
      options,
    );
  t.strictSame(await layers("base.yaml prod.json files empty.yaml", { "split-lists": true }), {
    ...{ "db/host": "a", "db/ca": "x", cache: "off", "list/0": "3" },
  });
  await t.rejects(layers("base.yaml empty.yaml", { prune: true }), /empty.yaml has no keys/);
  await t.rejects(layers("base.yaml generated", { prune: true }), /generated has no keys/);
  await t.rejects(layers("base.yaml broken.yaml"), /broken.yaml: line 1/);
});

t.test("a link may leave the directory for what git tracks", async (t) => {
  const cwd = saved({ "common/a": "1", "prod/b": "2", ".npmrc": "" });
  execFileSync("sh", ["-c", "git init -q && git add common .npmrc && ln -s ../common prod/"], { cwd });
  t.strictSame(await read(join(cwd, "prod")), { "common/a": "1", b: "2" });
  symlinkSync("../.npmrc", join(cwd, "prod/z"));
  await t.rejects(read(join(cwd, "prod")), /z' is a link that/);
  writeFileSync(join(cwd, "common/deploy.key"), "x");
  await t.rejects(read(join(cwd, "prod")), /deploy.key' is a link that/);
});

t.test("a link that leaves the directory, or anything but a file, is refused", async (t) => {
  for (const [target, cause] of [
    ["../outside", /leaves the directory/],
    ["..", /leaves the directory/],
    [".git/config", /leads to a hidden file/],
    [".", /is a link to a directory, and is itself reached through one/],
    ["nowhere", /ENOENT; remove the broken link/],
    [undefined, /not a regular file/],
  ] as const) {
    const directory = join(saved({ outside: "x", "in/.git/config": "x" }), "in");
    if (target === undefined) execFileSync("mkfifo", [join(directory, "link")]);
    else symlinkSync(target, join(directory, "link"));
    await t.rejects(read(directory), cause);
  }
  await t.rejects(read(saved({ large: Buffer.alloc(2 ** 21) })), /the limit for a value/);
});

t.test("a source may be a link, but not to a hidden file or out of the working directory", async (t) => {
  const json = '{"a":"1"}';
  const files = {
    "home.json": json,
    "in/.git/config": json,
    "in/envs/v1/app/a": "1",
    "in/envs/c.json": json,
  };
  const [before, directory] = [process.cwd(), saved(files)];
  t.teardown(() => process.chdir(before));
  process.chdir(join(directory, "in"));
  symlinkSync("in", "../workspace");
  const links = { git: ".git", "git.json": ".git/config", "out.json": "../home.json" };
  for (const [name, target] of Object.entries({ ...links, current: "envs/v1", "c.json": "envs/c.json" }))
    symlinkSync(target, name);
  for (const path of [...Object.keys(links), "git/", "git/config"])
    for (const typed of [path, resolve(path), join(directory, "workspace", path)])
      await t.rejects(
        read(typed),
        path === "out.json" ? /is a link to .*home\.json/ : /is a link to .*\.git/,
        typed,
      );
  for (const path of ["current/app", "c.json", "../home.json", join(directory, "workspace/c.json")])
    t.strictSame(await read(path), { a: "1" }, path);
  t.strictSame([await read("current"), await read(".git")], [{ "app/a": "1" }, { config: json }]);
  t.strictSame(
    await read(join(directory, "workspace/.git")),
    { config: json },
    "a hidden path that is no link",
  );
  process.chdir(before);
  t.strictSame(await read(join(directory, "in/out.json")), { a: "1" }, "an absolute path elsewhere");
});

t.test("a deleted file can be read by its descriptor, as a shell passes a here-document", async (t) => {
  const path = join(saved({ document: "a: 1\n" }), "document");
  await using file = await open(path);
  rmSync(path);
  t.strictSame(await read(`/dev/fd/${file.fd}`, { format: "yaml" }), { a: "1" });
});
