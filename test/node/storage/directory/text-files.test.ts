import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { initDataDirectory, openDataDirectory } from "../../../../src/node/storage/data-directory.ts";
import {
  replaceOffline,
  secretsPath,
  writeSecrets,
} from "../../../../src/node/storage/directory/text-files.ts";
import { codeOf, initialised, scratch } from "../../../framework/storage/scratch.ts";
import { crypto, deps, IDENTITY } from "../../../framework/storage/storage-fixture.ts";

t.test("a directory is made with its secrets, which only its owner reads", async (t) => {
  const path = scratch(t);
  await initDataDirectory(path, IDENTITY, crypto, { secrets: "one" });
  const file = secretsPath(path) ?? "";
  t.equal(readFileSync(file, "utf8"), "one");
  t.equal(statSync(file).mode & 0o777, 0o600);
});

t.test("secrets take the place of older ones, whatever an interrupted attempt left", async (t) => {
  const path = await initialised(t);
  t.equal(secretsPath(path), undefined);
  writeFileSync(join(path, "keys.new"), "half", { mode: 0o644 });
  writeSecrets(path, "one");
  writeSecrets(path, "two");
  const file = secretsPath(path) ?? "";
  t.equal(readFileSync(file, "utf8"), "two");
  t.equal(statSync(file).mode & 0o777, 0o600);
});

t.test("nothing is added from outside while the node runs", async (t) => {
  const path = await initialised(t);
  const storage = await openDataDirectory(path, deps);
  t.equal(await codeOf(t, replaceOffline(path, [["keys", "one"]])), "in_use");
  await storage.close();
  await replaceOffline(path, [["keys", "one"]]);
  t.ok(secretsPath(path));
});
