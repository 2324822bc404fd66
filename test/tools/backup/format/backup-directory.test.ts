import t from "tap";
import { SYSTEM_BACKUP_DISK } from "../../../../src/tools/backup/disk.ts";
import { BackupDirectory } from "../../../../src/tools/backup/format/backup-directory.ts";

t.test(
  "a file that the process has no descriptor for is not damaged, and one with a read error is",
  async (t) => {
    const readWith = (code: string) => () => {
      const read = (): never => {
        throw Object.assign(new Error(`${code}: read`), { code });
      };
      new BackupDirectory("backup", { ...SYSTEM_BACKUP_DISK, list: () => [], read }).record("1", 0);
    };
    t.throws(readWith("EMFILE"), { reason: "local", message: /raise ulimit -n/ });
    t.throws(readWith("EIO"), { reason: "unhealthy", code: "damaged" });
  },
);
