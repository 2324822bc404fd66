import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { at, withReleasedFiles } from "./released-files.ts";

t.test("inspect reads a data directory of 0.6.0", (t) =>
  withReleasedFiles("test/compat/format-22.tar.gz", async (files) => {
    t.match(await at([])(KVADM, `inspect ${files.path("n1")}`), { status: 0, stdout: /\sn1\b/ });
  }),
);
