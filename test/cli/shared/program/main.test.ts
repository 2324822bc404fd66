import t from "tap";
import { LAZY_KVADM } from "../../../../src/cli/kvadm-main.ts";
import { LAZY_KVCLI } from "../../../../src/cli/kvcli-main.ts";
import { commandOf } from "../../../../src/cli/shared/program/command.ts";

t.test("a command that is loaded alone is the one that the whole program has under that name", async (t) => {
  for (const { commands, whole } of [LAZY_KVCLI, LAZY_KVADM])
    for (const [name, load] of Object.entries(commands))
      t.equal(await load(), commandOf((await whole()).commands, name), name);
});
