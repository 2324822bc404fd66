import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { readText, textIn } from "../../../src/system/files/text-file.ts";

const KIND = { name: "a test", bytesMax: 100 };

t.test("an unreadable file is refused with name, cause and advice", async (t) => {
  const dir = mkdtempSync(join(tmpdir(), "kvd-text-test-"));
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  const file = join(dir, "saved");
  writeFileSync(file, Buffer.from("\ufeffa: 1\r\n", "utf16le"));
  t.equal(await readText(file, KIND), "a: 1\n");
  writeFileSync(file, Buffer.from("a: 1\npath: donn\xe9es\n", "latin1"));
  await t.rejects(readText(file, KIND), {
    reason: "usage",
    message: /saved is not UTF-8 text: save it as UTF-8/,
  });
  await t.rejects(readText(join(dir, "none"), { ...KIND, advice: "make it" }), {
    reason: "local",
    message: /none': ENOENT; make it/,
  });
  t.throws(() => textIn(Buffer.of(0xff), "standard input"), { message: /^standard input is not UTF-8/ });
});
