// Copies the compiler's output from .build/ to build/. Programs may be running from there, so each changed file is
// replaced atomically. Files whose source is gone are removed.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));
const FRESH = ".build";
const BUILD = "build";
const GENERATED = ["src/core/wire/schema.generated.js", "src/core/wire/schema.generated.d.ts"];

const files = (directory) =>
  existsSync(directory)
    ? readdirSync(directory, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map((entry) => join(entry.parentPath, entry.name))
    : [];

function place(from, to) {
  const content = readFileSync(from);
  if (existsSync(to) && readFileSync(to).equals(content)) return;
  mkdirSync(dirname(to), { recursive: true });
  writeFileSync(`${to}.new`, content);
  renameSync(`${to}.new`, to);
}

if (!existsSync(join(FRESH, "src"))) {
  rmSync(join(BUILD, ".tsbuildinfo"), { force: true });
  throw new Error(`${FRESH}/ was deleted, but the compiler's cache still listed it: run the build again`);
}

const wanted = new Set(GENERATED.map((path) => join(BUILD, path)));
for (const directory of ["src", "test", "bench"]) {
  for (const compiled of files(join(FRESH, directory))) {
    const path = compiled.slice(FRESH.length + 1);
    if (existsSync(path.replace(/(?:\.d\.ts|\.js(?:\.map)?)$/, ".ts"))) {
      place(compiled, join(BUILD, path));
      wanted.add(join(BUILD, path));
    } else rmSync(compiled);
  }
}
// The compiler does not copy JavaScript files.
for (const path of GENERATED) place(path, join(BUILD, path));
for (const directory of ["src", "test", "bench"])
  for (const path of files(join(BUILD, directory))) if (!wanted.has(path)) rmSync(path);
