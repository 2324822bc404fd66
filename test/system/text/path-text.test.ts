import t from "tap";
import { checkedPath } from "../../../src/system/text/path-text.ts";

t.test("paths with shell syntax or invisible characters are refused", async (t) => {
  t.equal(checkedPath("/srv/my kvd\u00a0\r", "--dir"), "/srv/my kvd");
  t.equal(checkedPath("./1", "--dir"), "./1");
  for (const [path, says] of [
    ["~/kvd", /--dir: '~\/kvd': ~ is not expanded/],
    ["$HOME/kvd", /variables are not expanded/],
    ["/srv/donn\ufffdes", /not UTF-8/],
    ["/srv/a\tb", /control character/],
    [" ", /a path is required/],
    ["/srv/kvd\u200b", /invisible character/],
    ['"/srv/kvd"', /remove the quotes/],
    ["“/srv/kvd”", /remove the quotes/],
    ["C:\\kvd", /write it as \/srv\/kvd/],
  ] as const)
    t.throws(() => checkedPath(path, "--dir"), { reason: "usage", message: says }, path);
});
