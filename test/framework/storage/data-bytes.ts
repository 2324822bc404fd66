import { spawnSync } from "node:child_process";
import { statSync } from "node:fs";
import { join } from "node:path";

/** What `du` reports for a data directory, without the space that is set aside for a start on a full disk. */
export function dataBytes(directory: string): number {
  const { stdout } = spawnSync("du", ["-sB1", "--exclude=ballast", directory], { encoding: "utf8" });
  const { blocks, size } = statSync(join(directory, "log/data.mdb"));
  return Number.parseInt(stdout, 10) - Math.max(0, 512 * blocks - size);
}
