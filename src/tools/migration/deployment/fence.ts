// Once kvd accepts writes, etcd's data is stale and must not be served, even if its manifest or unit is reenabled.
// Moving the data is not enough, since etcd would start as an empty cluster. However, etcd refuses to start if its
// directory contains both `proxy` and `member`, so one small file fences it off without modifying its data.
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { local, WholeFile } from "../../../system/files/whole-file.ts";
import type { PlannedMember } from "./plan-file.ts";

const TEXT = `This etcd member was migrated to kvd, and the data in this directory is outdated.
While this file exists, etcd refuses to start: "both member and proxy directories exist".
"kvadm migrate rollback" gives etcd the current data, and removes this file.
`;

const fencePath = ({ data_dir }: PlannedMember): string => join(data_dir, "proxy");

/** Whether etcd could start with the data in the member's directory. */
export function isUnfenced(member: PlannedMember): boolean {
  return existsSync(join(member.data_dir, "member")) && !existsSync(fencePath(member));
}

export async function fence(member: PlannedMember): Promise<void> {
  if (isUnfenced(member)) await WholeFile.save(fencePath(member), Buffer.from(TEXT), "afresh");
}

export function unfence(member: PlannedMember): Promise<void> {
  return local(fencePath(member), () => rm(fencePath(member), { force: true }));
}
