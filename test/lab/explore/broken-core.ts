import { strict as assert } from "node:assert";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { OpenCore } from "../../../src/lab/explore/core.ts";

const BUILD = fileURLToPath(new URL("../../../src/core/", import.meta.url));

/** A piece of a compiled protocol file, and its replacement. */
export interface Fault {
  readonly file: string;
  readonly sound: string;
  readonly broken: string;
}

/** The protocol with faults patched in. Each `sound` text must occur exactly once in its file. */
export async function brokenCore(...faults: readonly Fault[]): Promise<OpenCore> {
  const copy = mkdtempSync(join(tmpdir(), "kvd-broken-"));
  try {
    for (const folder of ["base", "paxos"])
      cpSync(join(BUILD, folder), join(copy, folder), {
        recursive: true,
        filter: (path) => !/\.(?:d\.ts|map)$/.test(path),
      });
    for (const { file, sound, broken } of faults) {
      const path = join(copy, "paxos", file);
      const parts = readFileSync(path, "utf8").split(sound);
      assert.equal(parts.length, 2, `${file} holds once: ${sound}`);
      writeFileSync(path, parts.join(broken));
    }
    writeFileSync(join(copy, "package.json"), '{"type":"module"}');
    return await import(pathToFileURL(join(copy, "paxos/replica.js")).href);
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}
