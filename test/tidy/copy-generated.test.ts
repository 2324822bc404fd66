import { execFileSync } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import t from "tap";

t.test(
  "a build leaves a file whole to the program that reads it, and drops what has no source",
  async (t) => {
    const root = t.testdir();
    const write = (path: string, text: string) => {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    };
    for (const generated of ["js", "d.ts"]) write(`src/core/wire/schema.generated.${generated}`, "");
    write("src/node.ts", "");
    write(".build/src/node.js", "new");
    write(".build/src/gone.js", "gone");
    write("build/src/node.js", "old, and longer");
    write("build/src/gone.js", "gone");
    write("build/man/kvd.8", "made by another script");
    write("scripts/x", "");
    copyFileSync("scripts/copy-generated.mjs", join(root, "scripts/copy-generated.mjs"));
    const opened = openSync(join(root, "build/src/node.js"), "r");
    execFileSync(process.execPath, [join(root, "scripts/copy-generated.mjs")]);
    t.equal(readFileSync(opened, "utf8"), "old, and longer");
    t.equal(readFileSync(join(root, "build/src/node.js"), "utf8"), "new");
    t.notOk(existsSync(join(root, "build/src/gone.js")));
    t.ok(existsSync(join(root, "build/man/kvd.8")));
  },
);
