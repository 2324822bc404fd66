import { spawnSync } from "node:child_process";

/** With these options of `unshare`, a process may mount file systems that no other process sees. */
export const PRIVATE_MOUNTS = ["--map-root-user", "--mount"];
export const canMount =
  spawnSync("unshare", [...PRIVATE_MOUNTS, "mount", "-t", "tmpfs", "tmpfs", "/mnt"]).status === 0;
