import { chownSync, mkdirSync, renameSync, statSync, symlinkSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { replaceMemberData } from "../../../../src/tools/migration/deployment/member-data.ts";
import { withDirectory } from "../../../framework/clusters/with-cluster.ts";

const ETCD = 65_534;
const AS_ROOT = { skip: process.getuid?.() !== 0 && "needs root" };

t.test("etcd's user gets the new data, but not the target of a link", AS_ROOT, (t) =>
  withDirectory(async (dir) => {
    const at = (name: string) => join(dir, name);
    const ownersOf = (...names: string[]) => names.map((name) => statSync(at(name)).uid);
    const create = (fresh: { data_dir: string }) =>
      mkdir(join(fresh.data_dir, "member"), { recursive: true });
    for (const name of ["etcd", "roots", "roots/member"]) mkdirSync(at(name));
    chownSync(at("etcd"), ETCD, ETCD);
    const member = { data_dir: at("etcd/data"), wal_dir: undefined };
    await replaceMemberData(member, create);
    t.strictSame(ownersOf("etcd/data", "etcd/data/member"), [ETCD, ETCD]);

    await t.rejects(replaceMemberData(member, async ({ data_dir }) => symlinkSync(at("roots"), data_dir)));
    t.strictSame(ownersOf("roots", "roots/member", "etcd/data/member"), [0, 0, ETCD]);

    await replaceMemberData(member, (fresh) => {
      renameSync(member.data_dir, at("etcd/moved"));
      symlinkSync(at("roots"), member.data_dir);
      return create(fresh);
    });
    t.strictSame(ownersOf("roots"), [0]);
  }),
);
