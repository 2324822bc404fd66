import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { readContact } from "../../../src/node/settings/contact.ts";
import { readNodeKeys } from "../../../src/node/settings/directory-security.ts";
import { readInherited } from "../../../src/node/settings/inherited.ts";
import { INHERITED_FILES } from "../../../src/node/storage/format/schema.ts";
import { asOwner } from "../../../src/system/files/owner.ts";
import { libc } from "../../../src/system/io/kernel/libc.ts";
import { processIn } from "../../../src/tools/migration/deployment/services.ts";
import { withDirectory } from "../../framework/clusters/with-cluster.ts";

const USER = 54_321;
const AS_ROOT = { skip: process.getuid?.() !== 0 && "needs root" };
const AS_USER = {
  skip:
    AS_ROOT.skip ||
    (spawnSync("test", ["-r", import.meta.filename], { uid: USER, gid: USER }).status !== 0 &&
      "needs a checkout that other users can read"),
};
const IN_NAMESPACE = {
  skip: spawnSync("unshare", ["--mount", "true"]).status !== 0 && "needs mount namespaces",
};
const CONTACT = "n1 127.0.0.1:1 ab 127.0.0.1:1";

/** Gives `use` a directory of the user, and a private file of root. `mode` is that of their parent. */
function withHome(use: (home: string, secret: string) => Promise<void>, mode = 0o755): Promise<void> {
  return withDirectory(async (top) => {
    const [home, secret] = [join(top, "home"), join(top, "secret")];
    fs.chmodSync(top, mode);
    fs.mkdirSync(home, 0o700);
    fs.chownSync(home, USER, USER);
    fs.writeFileSync(secret, CONTACT, { mode: 0o660 });
    await use(home, secret);
  });
}

t.test("root has only the owner's rights, even if Node refuses seteuid", AS_USER, async (t) => {
  t.capture(process as Required<typeof process>, "seteuid", () => {
    throw new Error("disabled");
  });
  for (const mode of [0o755, 0o700])
    await withHome(async (home, secret) => {
      fs.writeFileSync(join(home, "stray-file-of-root"), "");
      await asOwner(home, async (path) => {
        fs.symlinkSync(secret, join(path, "link"));
        await t.rejects(writeFile(join(path, "link"), ""), { code: "EACCES" }, "a link gains no rights");
        await writeFile(join(path, "new"), "");
        t.has(fs.statSync(join(path, "new")), { uid: USER, gid: USER });
      });
      t.equal(fs.readFileSync(secret, "utf8"), CONTACT);
    }, mode);
});

t.test("root does no work if it cannot become the owner", AS_ROOT, (t) =>
  withHome(async (home) => {
    const { seteuid } = libc();
    t.capture(libc(), "seteuid", () => seteuid(2 ** 32 - 1));
    await t.rejects(
      asOwner(home, async () => undefined),
      /run the command as that user/,
    );
  }),
);

t.test("root keeps the use of its own node in a user's volume", AS_ROOT, (t) =>
  withHome(async (home) => {
    fs.mkdirSync(join(home, "log"), 0o700);
    fs.writeFileSync(join(home, "log/data.mdb"), "");
    await t.resolves(asOwner(home, (path) => writeFile(join(path, "log/data.mdb"), "more")));
  }),
);

t.test("root reads none of its own files through a user's link, and no pipe", AS_ROOT, (t) =>
  withHome(async (home, secret) => {
    for (const name of ["contact", "keys", INHERITED_FILES.settings]) {
      fs.symlinkSync(secret, join(home, name));
      fs.lchownSync(join(home, name), USER, USER);
    }
    if (!t.equal(readContact(home), undefined, "root's file stays unread")) return;
    t.throws(() => readInherited(home), /refusing to read it as root/);
    t.throws(() => readNodeKeys(join(home, "keys")), /refusing to read it as root/);
    fs.chownSync(secret, USER, USER);
    t.has(readContact(home), { name: "n1" }, "the user's own file is read");
    fs.writeFileSync(secret, `\x1b[2J${CONTACT}`);
    t.equal(readContact(home), undefined);
    fs.rmSync(join(home, "contact"));
    execFileSync("mkfifo", [join(home, "contact")]);
    t.equal(readContact(home), undefined);
  }),
);

t.test("a user's pid file does not name a process of root", AS_ROOT, (t) =>
  withHome(async (home) => {
    const file = join(home, "kvd.pid");
    fs.writeFileSync(file, JSON.stringify({ pid: process.pid }));
    t.same(processIn(file), { pid: process.pid });
    fs.chownSync(file, USER, USER);
    t.equal(processIn(file), undefined, "the file is ignored");
  }),
);

t.test(
  "the package's user cannot redirect root by replacing a directory of root",
  IN_NAMESPACE,
  async (t) => {
    const program = `
    import fs from "node:fs";
    import { asOwner } from "${import.meta.resolve("../../../src/system/files/owner.js")}";
    import { withScratch } from "${import.meta.resolve("../../../src/system/files/scratch.js")}";
    async function replaceAndWrite(path) {
      const real = fs.realpathSync(path);
      fs.renameSync(real, "kvd/moved");
      fs.symlinkSync("/var/lib/victim", real);
      fs.writeFileSync(path + "/new", "");
      fs.unlinkSync(real);
      fs.renameSync("kvd/moved", real);
    }
    await asOwner("kvd/old", replaceAndWrite);
    await withScratch("kvd/snapshot", replaceAndWrite);`;
    const script = `mount -t tmpfs none /var/lib; cd /var/lib; mkdir -p victim kvd/old/log; chown ${USER} kvd
    "$0" --input-type=module -e "$1"; find . -name new -o -name 'snapshot*'`;
    const left = execFileSync("unshare", ["--mount", "sh", "-ec", script, process.execPath, program]);
    t.equal(`${left}`, "./kvd/old/new\n");
  },
);
