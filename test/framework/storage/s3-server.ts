import { spawnSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { devNull } from "node:os";
import { join } from "node:path";
import { present } from "../../../src/core/base/assert.ts";
import { scratchDirectory, startChild } from "../processes/processes.ts";
import { until } from "../until.ts";

export const S3_KEY = { id: "kvd-test-id", secret: "kvd-test-secret" };

export function noS3ServerReason(rclone: string): string | false {
  const { stdout } = spawnSync(rclone, ["serve", "s3", "--help"], { encoding: "utf8" });
  return (
    !stdout?.includes("--auth-key") && `'${rclone}' cannot serve S3: pass rclone 1.65 or later as --server`
  );
}

/** Serves the empty bucket `backups` until this process exits. `rclone` is the command line that starts that program. */
export async function startS3Server(rclone: readonly string[], host = "127.0.0.1") {
  const directory = scratchDirectory();
  mkdirSync(join(directory, "backups"));
  const flags = [`--addr=${host}:0`, `--auth-key=${S3_KEY.id},${S3_KEY.secret}`, `--config=${devNull}`];
  const [program = "", ...args] = [...rclone, "serve", "s3", directory, ...flags];
  const server = startChild([program, ...args], { stdio: ["ignore", "ignore", "pipe"] });
  let log = "";
  present(server.stderr ?? undefined, "it has a pipe").on("data", (text) => {
    log += text;
  });
  const url = await until("the S3 server listens", async () => {
    if (server.exitCode !== null) throw new Error(`the S3 server has ended: ${log}`);
    return /http:\/\/[\d.]+:\d+(?=\/)/.exec(log)?.[0];
  });
  return { url, directory };
}
