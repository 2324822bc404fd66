// The limits of `import` and `apply` are made for a heap of 512 MB. Here the inputs are about a 32nd of those limits, and so is
// the heap that the code leaves free.

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import t from "tap";
import { moduleAt } from "../../../framework/repository.ts";
import { tempDirectory } from "../../../framework/scope.ts";

const HEAP_MB = 32;
const FIELDS = 125_000;

const repeated = (length: number, make: (at: number) => string, separator = ""): string =>
  Array.from({ length }, (_, at) => make(at)).join(separator);

async function outcomeOf(command: "import" | "apply", name: string, text: string): Promise<unknown> {
  const file = join(tempDirectory(t), name);
  writeFileSync(file, text);
  const worker = new Worker(moduleAt(import.meta, "small-heap-worker.ts"), {
    workerData: { command, file },
    resourceLimits: { maxOldGenerationSizeMb: HEAP_MB, maxYoungGenerationSizeMb: 4 },
  });
  return once(worker, "message").then(([outcome]) => outcome, String);
}

t.test("import keeps no entries in memory", async (t) => {
  const pairs = FIELDS / 2;
  for (const [name, count, text] of [
    ["map.json", FIELDS, `{${repeated(FIELDS, (at) => `"k${at}":1`, ",")}}`],
    ["list.json", pairs, `[${repeated(pairs, (at) => `{"key":"k${at}","value":"1"}`, ",")}]`],
    ["lines.json", pairs, repeated(pairs, (at) => `{"key":"k${at}","value":"1"}\n`)],
    ["a.csv", pairs, `key,value\n${repeated(pairs, (at) => `k${at},"1"\n`)}`],
    ["a.redis", pairs, repeated(pairs, (at) => `"k${at}","1"`, ",")],
    ["escapes.redis", 1, `"k","${"\\xff".repeat(500_000)}"`],
    ["a.env", FIELDS, repeated(FIELDS, (at) => `k${at}=1\n`)],
    ["a.properties", FIELDS, repeated(FIELDS, (at) => `k${at}=1\n`)],
  ] as const)
    t.equal(await outcomeOf("import", name, text), count, name);
});

t.test(
  "apply takes memory for the keys of a source, but not for its nesting, lists or aliases",
  async (t) => {
    const nested = (inner: string): string => `${'{"a": '.repeat(120)}${inner}${"}".repeat(120)}`;
    for (const [name, count, text] of [
      ["deep.json", 2_500, `{${repeated(2_500, (at) => `"k${at}":${nested("1")}`, ",")}}`],
      ["deep.jsonl", 1_000, repeated(1_000, (at) => `{"key":"k${at}${"/a".repeat(900)}","value":"1"}\n`)],
      ["ports.json", 8_000, `{${repeated(8_000, (at) => `"k${at}":{"443":1}`, ",")}}`],
      ["lists.json", 2, `{${repeated(2, (at) => `"k${at}":[${"1,".repeat(600_000)}]`, ",")}}`],
      [
        "aliases.yaml",
        81,
        `a: &a €${"x".repeat(100_000)}\nb: ${nested(`{${repeated(80, (at) => `k${at}: *a,`)}}`)}`,
      ],
    ] as const)
      t.equal(await outcomeOf("apply", name, text), count, name);
  },
);

t.test("an input that cannot be stored is refused before it fills the heap", async (t) => {
  for (const [command, name, text, says] of [
    ["import", "fields.json", `[{${repeated(FIELDS, (at) => `"k${at}":1`, ",")}}]`, /unknown field 'k0'/],
    ["import", "key.json", `[{"value":"1","key":[${"[[[[]]]],".repeat(200_000)}1]}]`, /key that is not text/],
    ["apply", "name.json", `{"a":{"${"/".repeat(2e6)}":1}}`, /exceeds 1920 bytes/],
    ["apply", "escapes.yaml", `a: "${"\\q".repeat(100_000)}"`, /^line 1: Unexpected/],
    ["apply", "brackets.yaml", "]".repeat(100_000), /^line 1: Unexpected/],
    [
      "apply",
      "aliases.yaml",
      `a: &a "${"\\0".repeat(100_000)}"\nb: [${"*a,".repeat(200)}]`,
      /aliases expand/,
    ],
  ] as const)
    t.match(await outcomeOf(command, name, text), says, name);
});
