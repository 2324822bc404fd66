import { statSync } from "node:fs";
import { lchown, mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { removeTree, withPinned } from "../../../system/files/descriptors.ts";
import { local, nearestDirectory } from "../../../system/files/whole-file.ts";
import { setAside, timeStamp } from "./machine.ts";
import type { PlannedMember } from "./plan-file.ts";
import { execute } from "./services.ts";

type Directories = Pick<PlannedMember, "data_dir" | "wal_dir">;

/**
 * Replaces an etcd member's data with what `create` writes, and keeps the old data next to it. The data directory may be a mount
 * point. etcd's user can replace any of these directories with a link, so no change of owner follows one.
 */
export async function replaceMemberData(
  { data_dir: data, wal_dir: log }: Directories,
  create: (fresh: Directories) => Promise<unknown>,
): Promise<void> {
  const [freshData, freshLog, stamp] = [join(data, "from-kvd"), log && `${log}.from-kvd`, timeStamp()];
  const fresh = freshLog ? [freshData, freshLog] : [freshData];
  const { uid, gid } = statSync(nearestDirectory(data));
  await local(data, async () => {
    if (await mkdir(data, { recursive: true, mode: 0o700 })) await lchown(data, uid, gid);
    for (const left of fresh) await removeTree(left);
  });
  await create({ data_dir: freshData, wal_dir: freshLog });
  await execute("chown", ["-hR", `${uid}:${gid}`, ...fresh], "run this as root");
  const replace = async (directory: string, by: string): Promise<void> => {
    await setAside(directory, `${directory}.before-${stamp}`);
    await local(directory, () => rename(by, directory));
  };
  await withPinned(freshData, (pinned) => replace(join(data, "member"), join(pinned, "member")));
  if (log && freshLog) await replace(log, freshLog);
  await removeTree(freshData);
  await execute("sync", ["-f", data], "check its disk");
}
