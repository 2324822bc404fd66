// Writes down what scripts can rely on, for `script-surface.test.ts` of later releases. Run it on the commit of a release.

import { writeFileSync } from "node:fs";
import { VERSION } from "../../src/core/base/version.ts";
import { withScope } from "../framework/scope.ts";
import { nameLines, outputLines, responseLines } from "./script-surface.ts";

await withScope(async (scope) => {
  const lines = new Set([...nameLines(), ...(await outputLines(scope)), ...(await responseLines(scope))]);
  writeFileSync(`test/compat/script-surface-${VERSION}.txt`, `${[...lines].join("\n")}\n`);
});
