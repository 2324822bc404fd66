// Makes src/core/wire/schema.generated.{js,d.ts} from src/core/wire/kvd.proto, unless they are newer than it.
// It also makes the messages of the etcd API.
import { spawnSync } from "node:child_process";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import "./generate-etcd.mjs";

const wire = fileURLToPath(new URL("../src/core/wire/", import.meta.url));
const schema = `${wire}kvd.proto`;
const out = `${wire}schema.generated.js`;
// Encode and decode only: kvd checks fields itself and never converts to plain objects or JSON.
const flags = [
  ...["--target", "static-module", "--wrap", "esm", "--root", "kvd", "--force-number", "--no-verify"],
  ...["--no-convert", "--no-delimited", "--no-typeurl", "--no-create", "--no-service"],
];

function pbjs(...more) {
  const program = createRequire(import.meta.url).resolve("protobufjs-cli/bin/pbjs");
  const { status } = spawnSync(process.execPath, [program, ...flags, ...more, "--out", out, schema], {
    stdio: ["ignore", "inherit", "inherit"],
  });
  if (status !== 0) throw new Error("pbjs failed");
}

/** pbjs puts all messages into one object. As separate exports, a bundle leaves out those that its program does not use. */
function withExports(code) {
  const [, head, messages] = /^(.*)const \$root = .*?const kvd = \{\};(.*)return kvd;/s.exec(code);
  const exports = messages
    .replaceAll(/^ {4}kvd\.(\w+) = /gm, "export const $1 = /* @__PURE__ */ ")
    .replaceAll("$root.kvd.", "");
  return `${head}${exports}\nexport * as kvd from "./schema.generated.js";\n`;
}

const changedMs = (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
const sourcesMs = Math.max(changedMs(schema), changedMs(fileURLToPath(import.meta.url)));
if (changedMs(`${wire}schema.generated.d.ts`) <= sourcesMs || changedMs(out) <= sourcesMs) {
  // The types are generated from the comments. The code does not need those, so a second run leaves them out.
  pbjs("--dts");
  pbjs("--no-comments");
  writeFileSync(out, withExports(readFileSync(out, "utf8")));
}
