import t from "tap";
import { type SourceFile, sourceFiles } from "../framework/source-files.ts";
import { IMPORT_TABLE, importBreaches, importCycle, resolveImport } from "./import-table.ts";
import { importsOf } from "./imports.ts";
import { TEST_DIRECTORIES, testImportBreaches } from "./test-imports.ts";

const SOURCES = sourceFiles("src", [".ts", ".tsx"]);
const file = (path: string, text: string): SourceFile => ({ path, text });

t.test("every import in src/ is one that the table allows", async (t) => {
  t.ok(SOURCES.length > 10, "the sources were found");
  t.strictSame(SOURCES.flatMap(importBreaches), []);
});

t.test(
  "tests lie in the directories of their map, and share helpers only through the framework",
  async (t) => {
    const tests = sourceFiles("test", [".ts"]);
    t.strictSame(
      [...new Set(tests.map(({ path }) => path.split("/")[1]))].sort(),
      TEST_DIRECTORIES.toSorted(),
    );
    t.strictSame([...tests, ...sourceFiles("bench", [".ts"])].flatMap(testImportBreaches), []);
    for (const path of ["test/framework/a.ts", "test/checks/fuzz/a.ts"])
      t.equal(testImportBreaches(file(path, 'import { b } from "../other/b.ts";')).length, 1, path);
  },
);

/** The directories of src/, lowest first. */
const DIRECTORIES = ["core", "system", "node", "client", "tools", "gateway", "lab", "cli"];

t.test("no import runs back up, whatever the table allows", async (t) => {
  const rank = (path: string): number => DIRECTORIES.indexOf(path.split("/")[1] ?? "");
  const upward = SOURCES.flatMap(({ path, text }) =>
    importsOf(text)
      .filter(({ specifier }) => specifier.startsWith("."))
      .filter(({ specifier }) => rank(resolveImport(path, specifier)) > rank(path))
      .map(({ specifier }) => `${path} imports ${specifier}`),
  );
  t.strictSame(upward, []);
});

t.test("no file imports itself in a circle", async (t) => {
  t.equal(importCycle(SOURCES), undefined);
});

t.test("the node's process loads no web framework, client library or tool", async (t) => {
  const loaded = new Set(["src/cli/kvd.ts", "src/node/daemon/state-worker.ts"]);
  for (const path of loaded) {
    const text = SOURCES.find((one) => one.path === path)?.text ?? "";
    // The command line loads code late only for verbs other than `start`.
    const unloaded = path.startsWith("src/cli/")
      ? /^import type [^;]*;|await import\(/gm
      : /^import type [^;]*;/gm;
    for (const { specifier } of importsOf(text.replaceAll(unloaded, "")))
      loaded.add(specifier.startsWith(".") ? resolveImport(path, specifier) : specifier);
  }
  t.ok(loaded.has("src/system/io/lmdb-engine.ts"), "the walk has reached the storage");
  t.notOk(loaded.has("lmdb"), "a direct import would load the published binary");
  const foreign =
    /^(?:src\/(?:client|gateway|lab|tools(?!\/dev\/make-directories))\/|fastify|prom-client|node:https?2?$)/;
  t.same(
    [...loaded].filter((path) => foreign.test(path)),
    [],
  );
});

t.test(
  "outside the state machine, readers learn of an unfinished range delete in one place each",
  async (t) => {
    const importers = (target: string) =>
      SOURCES.filter(({ path }) => !/^src\/(?:core\/kv|lab)\//.test(path))
        .filter(({ path, text }) =>
          importsOf(text).some(({ specifier }) => resolveImport(path, specifier) === target),
        )
        .map(({ path }) => path)
        .sort();
    t.strictSame(importers("src/core/kv/clearings.ts"), [
      "src/node/runtime/reads/hidden-steps.ts",
      "src/node/storage/format/state-mark.ts",
      "src/node/storage/format/visible-row.ts",
    ]);
    const rawReaders = SOURCES.filter(
      ({ path, text }) => !path.startsWith("src/node/") && text.includes("decodeStoredRow"),
    );
    t.strictSame(
      rawReaders.map(({ path }) => path),
      [],
      "a tool reads a saved state through visibleRow",
    );
  },
);

t.test("a directory of src/ without a row in the table is a breach", async (t) => {
  t.equal(importBreaches(file("src/magic/wand.ts", 'import "../core/base/ids.ts";')).length, 1);
  t.equal(importBreaches(file("src/loose.ts", 'import { slot } from "./base/ids.ts";')).length, 1);
});

t.test("the scan sees every way to name a module", async (t) => {
  const text = [
    'import { a } from "one";',
    "import type {\n  B,\n  C, // from 'nowhere'\n} from 'two';",
    'export { d } from "three";',
    'export type * from "four";',
    'import "five";',
    'const six = await import("six");',
    'export const text = `import x from "not this"`;',
    '// import x from "nor this";',
    'import e, { type F } from "seven";',
    'export * as g from "eight";',
  ].join("\n");
  t.strictSame(
    importsOf(text)
      .map(({ specifier }) => specifier)
      .filter((specifier) => !specifier.startsWith("n"))
      .sort(),
    ["eight", "five", "four", "one", "seven", "six", "three", "two"],
  );
  t.equal(importsOf(text).find(({ specifier }) => specifier === "two")?.line, 2);
});

const PLANTED: readonly (readonly [path: string, statement: string])[] = [
  ["src/core/base/ids.ts", 'import { ballot } from "../paxos/ballot.ts";'],
  ["src/core/paxos/acceptor.ts", 'import type { Row } from "../kv/state.ts";'],
  ["src/core/paxos/acceptor.ts", 'import { readFileSync } from "node:fs";'],
  ["src/core/kv/machine.ts", 'export { open } from "lmdb";'],
  ["src/core/transport/link.ts", 'import type {\n  Message,\n} from "../paxos/messages.ts";'],
  ["src/core/wire/codec.ts", 'import { open } from "lmdb";'],
  ["src/node/storage/lmdb/lmdb-environment.ts", 'import protobuf from "protobufjs";'],
  ["src/node/storage/lmdb-log.ts", 'import { node } from "../runtime/node.ts";'],
  ["src/node/storage/lmdb-storage.ts", 'import { open } from "lmdb";'],
  ["src/node/storage/state/group-state.ts", 'import { readFileSync } from "node:fs";'],
  ["src/system/io/udp-network.ts", 'import { frame } from "../../core/transport/frame.ts";'],
  ["src/node/runtime/node.ts", 'import { openLmdb } from "../storage/lmdb-storage.ts";'],
  ["src/node/runtime/space/space.ts", 'import type { Group } from "../groups/group.ts";'],
  ["src/node/runtime/node.ts", 'import { createSocket } from "node:dgram";'],
  ["src/client/client.ts", 'import { openUdp } from "../system/io/udp-network.ts";'],
  ["src/client/open.ts", 'import { put } from "../node/runtime/put.ts";'],
  ["src/tools/dev/cluster.ts", 'import { openNode } from "../../node/runtime/node.ts";'],
  ["src/cli/kvcli.ts", 'import { open } from "lmdb";'],
  ["src/node/storage/format/record.ts", 'import { journal } from "../log/journal-file.ts";'],
  ["src/node/storage/cache/pages.ts", 'import { record } from "../format/record.ts";'],
  ["src/node/daemon/journal.ts", 'import { start } from "../../cli/kvd/start.ts";'],
  ["src/cli/kvcli.ts", 'import { helper } from "../helper.ts";'],
  ["src/cli/kvd/start.ts", 'import { simulate } from "../../lab/simulation.ts";'],
];

for (const [path, statement] of PLANTED) {
  t.test(`${path} may not say ${statement.replace(/\s+/g, " ")}`, async (t) => {
    t.equal(importBreaches(file(path, statement)).length, 1);
  });
}

const ALLOWED: readonly (readonly [path: string, statement: string])[] = [
  ["src/core/paxos/acceptor.ts", 'import { assert } from "../base/assert.ts";'],
  ["src/core/wire/codec.ts", 'import protobuf from "protobufjs/minimal.js";'],
  ["src/node/storage/lmdb/lmdb-environment.ts", 'import { open } from "lmdb";'],
  ["src/node/runtime/node.ts", 'import type { Storage } from "../storage/storage.ts";'],
  ["src/client/open.ts", 'import { openUdp } from "../system/io/udp-network.ts";'],
  ["src/cli/kvcli.ts", 'import yargs from "yargs/yargs";'],
  ["src/cli/kvcli.ts", 'import { open } from "../client/open.ts";'],
];

for (const [path, statement] of ALLOWED) {
  t.test(`${path} may say ${statement}`, async (t) => {
    t.strictSame(importBreaches(file(path, statement)), []);
  });
}

t.test("a planted circle is found, through type-only imports too", async (t) => {
  const files = [
    file("src/core/kv/a.ts", 'import { b } from "./b.ts";'),
    file("src/core/kv/b.ts", 'import type { C } from "../paxos/c.ts";'),
    file("src/core/paxos/c.ts", 'export { a } from "../kv/a.ts";'),
    file("src/core/kv/d.ts", 'import { a } from "./a.ts";'),
  ];
  t.equal(
    importCycle(files),
    "src/core/kv/a.ts -> src/core/kv/b.ts -> src/core/paxos/c.ts -> src/core/kv/a.ts",
  );
  t.equal(importCycle(files.slice(0, 2)), undefined);
});

t.test("each of the main packages is known only where it belongs", async (t) => {
  const homes = (name: string): readonly string[] =>
    Object.entries(IMPORT_TABLE)
      .filter(([, row]) =>
        [row, ...Object.values(row.exceptions ?? {})].some(({ outside }) => outside?.includes(name)),
      )
      .map(([directory]) => directory);
  t.strictSame(homes("lmdb"), ["storage", "io"]);
  t.strictSame(homes("protobufjs"), ["wire"]);
  t.strictSame(homes("yargs"), ["cli"]);
  t.strictSame(homes("fastify"), ["http-api"]);
});
