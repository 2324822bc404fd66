import t from "tap";
import {
  fileSystemError,
  throwIfRefused,
  unwritable,
} from "../../../../src/node/storage/directory/data-directory-error.ts";

const failed = (message: string, fields: object = {}): Error => Object.assign(new Error(message), fields);

t.test("an error of a disk is named, whoever reports it", async (t) => {
  for (const [name, number, words, message] of [
    ["EROFS", 30, "Read-only file system", /is read-only/],
    ["ENOSPC", 28, "No space left on device", /disk is full/],
    ["Unknown system error -122", 122, "Disk quota exceeded", /disk is full/],
    ["EFBIG", 27, "File too large", /ulimit -f/],
    ["EIO", 5, "Input/output error", /input.output error; see dmesg/],
    ["EUCLEAN", 117, "Structure needs cleaning", /file system is damaged/],
    ["ESTALE", 116, "Stale file handle", /detached or unmounted/],
  ] as const)
    for (const error of [
      failed("open '/data/lock'", { code: name, syscall: "open" }),
      failed(`, Unknown error: ${words} '/data/lock'`, { code: "", syscall: "rm" }),
      failed("from LMDB", { code: number }),
      failed(`flock failed with ${name}`),
      new Error("in a thread", { cause: failed(words) }),
    ])
      for (const explain of [fileSystemError, unwritable])
        t.match(explain("/data", error), { code: "unreadable", message });
});

t.test("a read-only disk is no damage, and a path is no sign", async (t) => {
  t.throws(() => throwIfRefused("/data", failed("Read-only file system", { code: "" })), /is read-only/);
  t.match(fileSystemError("/EIO", failed("open '/EIO'", { code: "ENOENT", syscall: "open" })), {
    code: "missing",
  });
});
