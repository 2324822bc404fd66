import { fstatSync, readdirSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { replaceTokenFile } from "../../../../src/cli/kvadm/secrets/token-file.ts";

t.test("a token's file name is durable before the cluster learns of it, and after its rename", async (t) => {
  const directory = t.testdir();
  const handle = await open(directory);
  await handle.close();
  const synced: string[] = [];
  t.capture(Object.getPrototypeOf(handle) as FileHandle, "sync", async function (this: FileHandle) {
    synced.push(fstatSync(this.fd).isDirectory() ? readdirSync(directory).join() : "content");
  });
  await (await replaceTokenFile(join(directory, "key"), "token")).keep();
  t.same(synced, ["content", "key.new", "key"], "each name is synced");
});
