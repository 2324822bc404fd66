import t from "tap";
import { readYaml } from "../../../src/system/files/yaml-file.ts";

t.test("a mistake is reported with the parser's reason and line", async (t) => {
  for (const [text, line, reason] of [
    ["name: a: b\n", 1, /^Nested mappings .*expected NAME: VALUE/],
    ["tls:\n  cert: a: b\n  key: c\n", 2, /^Nested mappings/],
    ["tls:\n  cert: a\n    key: c\n", 2, /check the indentation/],
    ["name: a\n---\nname: b\n", 2, /multiple documents; expected/],
    ["name: !a!b c\n", 1, /tag: !a!b/],
    ["name: a\nkey:\u00a0b\n", 2, /no-break space/],
  ] as const)
    t.match(readYaml(text).problems[0], { line, reason }, JSON.stringify(text));
});
