import { lchownSync, mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { readState, writeState } from "../../../src/tools/dev/state-file.ts";
import { withDirectory } from "../../framework/clusters/with-cluster.ts";

const NOBODY = 65_534;
const AS_ROOT = { skip: process.getuid?.() !== 0 && "needs root" };

t.test("another user's directory, link or state file is refused", AS_ROOT, (t) =>
  withDirectory(async (parent) => {
    const [dir, link] = [join(parent, "dir"), join(parent, "link")];
    mkdirSync(dir);
    symlinkSync(dir, link);
    writeState(dir, []);
    for (const path of [dir, link, join(dir, "dev.json")]) {
      lchownSync(path, NOBODY, NOBODY);
      t.throws(() => readState(link), /belongs to another user/, path);
      lchownSync(path, 0, 0);
    }
    t.strictSame(readState(link), []);
    lchownSync(dir, NOBODY, NOBODY);
    await t.rejects(DevCluster.create({ dir, names: ["n1"] }), /belongs to another user/);
    t.strictSame(readdirSync(dir), ["dev.json"]);
  }),
);
