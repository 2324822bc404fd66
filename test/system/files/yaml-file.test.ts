import t from "tap";
import { readYaml } from "../../../src/system/files/yaml-file.ts";

t.test("a mistake is explained at its own line", async (t) => {
  for (const [text, line, reason] of [
    ["name: a: b\n", 1, /a colon and a space/],
    ["tls:\n  cert: a: b\n  key: c\n", 2, /a colon and a space/],
    ["tls:\n  cert: a\n    key: c\n", 3, /indented differently/],
    ["tls:\n  cert: a:1\n    key: c\n", 3, /indented differently/],
    ["name: a\n\n  key: c\n", 3, /indented differently/],
    ["name: a\n---\nname: b\n", 2, /second document/],
    ["name: !a!b c\n", 1, /cannot begin with !/],
  ] as const)
    t.match(readYaml(text).problems[0], { line, reason }, JSON.stringify(text));
});
