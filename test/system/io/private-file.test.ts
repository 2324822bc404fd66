import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { readKeyFile } from "../../../src/system/io/key-file.ts";
import { formatToken, newToken } from "../../../src/system/io/principal-token.ts";
import { PrivateFileError, readPrivateFile } from "../../../src/system/io/private-file.ts";

const dir = mkdtempSync(join(tmpdir(), "kvd-private-file-"));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));
const path = join(dir, "admin.key");
const token = newToken("admin");
const text = formatToken(token);

t.test("a key is read however the file was saved", async (t) => {
  const utf16 = Buffer.concat([Buffer.from([0xff, 0xfe]), Buffer.from(`${text}\r\n`, "utf16le")]);
  for (const saved of [text, `${text}\n`, `${text}\r\n`, `\ufeff${text}\n`, `\n  ${text}  \n\n`, utf16]) {
    writeFileSync(path, saved, { mode: 0o600 });
    t.same(readKeyFile(path), token, JSON.stringify(saved));
  }
});

t.test("an invalid key is refused with the file's name", async (t) => {
  for (const saved of ["", "admin", `${text}\n${text}`, text.slice(1, -1), "x".repeat(2_000_000)]) {
    writeFileSync(path, saved, { mode: 0o600 });
    t.throws(() => readKeyFile(path), PrivateFileError);
    t.throws(() => readKeyFile(path), { message: /admin\.key' (contains no key|is too large)/ });
  }
  t.throws(() => readKeyFile(join(dir, "none")), { message: /none': no such file/ });
  t.throws(() => readKeyFile(dir), { message: /it is a directory/ });
});

t.test("a secret that every user can read is refused with the command that mends it", async (t) => {
  writeFileSync(path, text);
  chmodSync(path, 0o644);
  t.throws(() => readPrivateFile(path), {
    message: `the secret in '${path}' is world-readable: chmod o= '${path}'`,
  });
  chmodSync(path, 0o640);
  t.equal(readPrivateFile(path), text, "a group may");
});

t.test("on Windows, the mode of a key file does not count", async (t) => {
  writeFileSync(path, text);
  chmodSync(path, 0o666);
  t.intercept(process, "platform", { value: "win32" });
  t.same(readKeyFile(path), token);
});
