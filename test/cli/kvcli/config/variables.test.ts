import t from "tap";
import { variablesOf } from "../../../../src/cli/kvcli/config/variables.ts";

function read(keys: Record<string, string | Uint8Array>, ...allowed: string[]) {
  const items = Object.entries(keys).map(([name, value]) => ({
    key: Buffer.from(`p/${name}`),
    value: Buffer.from(value),
  }));
  return Object.fromEntries(variablesOf(items, Buffer.from("p/"), allowed));
}

t.test("a setting's path becomes a name in capitals, and its value stays as it is", async (t) => {
  t.strictSame(read({ "db/host": " a\n", "log-level": "", "labels/app.io~1role": "x", "routes/": "" }), {
    DB_HOST: " a\n",
    LOG_LEVEL: "",
    LABELS_APP_IO_ROLE: "x",
  });
});

t.test("a state that cannot be passed on is refused, without its values", async (t) => {
  for (const [keys, cause] of [
    [{ "db/host": "secret", db_host: "secret" }, /^db_host and db\/host would both be DB_HOST: rename one$/],
    [{ a: "secret\0" }, /^a is not text/],
    [{ a: Uint8Array.of(255) }, /^a is not text/],
    [{ "": "secret" }, /has no name/],
    [{ a: "x".repeat(131_070) }, /^a exceeds 131071 bytes/],
    [
      Object.fromEntries([..."abcdefghijklmnop"].map((name) => [name, "x".repeat(100_000)])),
      /variables exceed/,
    ],
  ] as const)
    t.throws(() => read(keys), cause);
  t.equal(read({ a: "x".repeat(131_069) })["A"]?.length, 131_069);
});

t.test("a variable that controls how programs run needs the caller's consent", async (t) => {
  for (const name of [
    "path",
    "ld/preload",
    "node/options",
    "BASH_ENV",
    "pythonpath",
    "kvd/key_file",
    "_java_options",
  ])
    t.throws(() => read({ [name]: "x" }, "HOME"), /--allow-env/, name);
  t.strictSame(read({ "node/options": "x" }, "NODE_OPTIONS"), { NODE_OPTIONS: "x" });
  for (const name of [
    "node/env",
    "node/name",
    "db/path",
    "ldap/url",
    "git/url",
    "dotnet/environment",
    "port",
  ])
    t.doesNotThrow(() => read({ [name]: "x" }), name);
});
