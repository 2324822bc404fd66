// Once kvd takes writes, etcd's directory is stale. A manifest that comes back, or a unit that is enabled again, must not
// serve it. Moving the data away would not do: etcd would then start as an empty cluster. But every etcd exits at its start if
// the directory has an entry `proxy` beside `member`. So one small file keeps it out, and its own files stay as they are.
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { local, WholeFile } from "../../../system/files/whole-file.ts";
import type { PlannedMember } from "./plan-file.ts";

const TEXT = `This etcd member was migrated to kvd, and the data in this directory is outdated.
While this file exists, etcd refuses to start: "both member and proxy directories exist".
"kvadm move back" gives etcd the current data, and removes this file.
`;

const fencePath = ({ data_dir }: PlannedMember): string => join(data_dir, "proxy");

/** Whether etcd could start with the data in the member's directory. */
export function isUnfenced(member: PlannedMember): boolean {
  return existsSync(join(member.data_dir, "member")) && !existsSync(fencePath(member));
}

export async function fence(member: PlannedMember): Promise<void> {
  if (isUnfenced(member)) await WholeFile.save(fencePath(member), Buffer.from(TEXT), true);
}

export function unfence(member: PlannedMember): Promise<void> {
  return local(fencePath(member), () => rm(fencePath(member), { force: true }));
}
