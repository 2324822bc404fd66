import t from "tap";
import { checkedPath } from "../../../src/cli/syntax/path-text.ts";

t.test(
  "a path that only a shell would understand is refused, and nobody means what cannot be seen",
  async (t) => {
    t.equal(checkedPath("/srv/my kvd\u00a0\r", "--dir"), "/srv/my kvd");
    t.equal(checkedPath("./1", "--dir"), "./1");
    for (const [path, says] of [
      ["~/kvd", /--dir: '~\/kvd': ~ is known to shells only/],
      ["$HOME/kvd", /variables are known to shells only/],
      ["/srv/donn\ufffdes", /not UTF-8/],
      ["/srv/a\tb", /no terminal shows/],
      ["\u200b", /a path is needed/],
      ['"/srv/kvd"', /take the quotes away/],
      ["“/srv/kvd”", /take the quotes away/],
      ["C:\\kvd", /write it as \/srv\/kvd/],
    ] as const)
      t.throws(() => checkedPath(path, "--dir"), { exitCode: 2, message: says }, path);
  },
);
