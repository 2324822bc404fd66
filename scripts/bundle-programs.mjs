// Puts kvd, kvcli and kvadm with the modules that they load into a few files in build/programs: Node takes a third of a
// second to load the five hundred files apart. They lie as deep as build/src/cli, so that paths relative to a module hold.
import { readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { rolldown } from "rolldown";

const SOURCE = fileURLToPath(new URL("../build/src/cli/", import.meta.url));
const TARGET = fileURLToPath(new URL("../build/programs/cli/", import.meta.url));
/** These have native parts, or look for files beside their own. */
const EXTERNAL = [/^node:/, "lmdb", "pino", "prom-client", /^@?fastify/];
/** A program that was started before this build may still load its parts. `--package` leaves none of them. */
const KEPT_MS = process.argv.includes("--package") ? 0 : 24 * 3600 * 1000;

const bundle = await rolldown({
  input: ["kvd", "kvcli", "kvadm", "exec/held-guard"].map((name) => join(SOURCE, `${name}.js`)),
  platform: "node",
  external: EXTERNAL,
});
const { output } = await bundle.write({ dir: TARGET, format: "esm", chunkFileNames: "[name]-[hash].js" });
await bundle.close();

const written = new Set(output.map(({ fileName }) => fileName));
for (const name of readdirSync(TARGET)) {
  const path = join(TARGET, name);
  if (!written.has(name) && statSync(path).mtimeMs < Date.now() - KEPT_MS) rmSync(path);
}
