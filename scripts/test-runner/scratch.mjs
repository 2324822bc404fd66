// Each test process has a temporary directory of its own. Daemons leave their process group, so Ctrl-C does
// not reach them; but they inherit that directory as TMPDIR, or have their data in it, which identifies them.
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const MEMORY = "/dev/shm";
const MEMORY_FREE_BYTES_MIN = 8 * 2 ** 30;

/**
 * On a disk, one test that writes much stalls the syncs of all others, and their clusters elect new leaders. So the
 * tests keep their files in memory if there is space, programs may run from there, and TMPDIR names no other place.
 */
function scratchParent() {
  if (process.env.TMPDIR !== undefined || !existsSync("/proc/mounts")) return tmpdir();
  const mounts = readFileSync("/proc/mounts", "utf8").split("\n");
  const mount = mounts.findLast((line) => line.includes(` ${MEMORY} tmpfs rw`));
  if (mount === undefined || mount.includes("noexec")) return tmpdir();
  const { bavail, frsize } = statfsSync(MEMORY);
  return bavail * frsize >= MEMORY_FREE_BYTES_MIN ? MEMORY : tmpdir();
}

export function makeScratch() {
  const directory = mkdtempSync(join(scratchParent(), "kvd-t-"));
  // Some tests run programs as another user.
  chmodSync(directory, 0o1777);
  return directory;
}

/** Kills the processes that belong to the directory (on Linux), and removes it. */
export function removeScratch(directory) {
  // A process may start another one just before it is killed, so look again until nothing is new.
  const killed = new Set();
  for (let before = -1; killed.size > before;) {
    before = killed.size;
    const pids = existsSync("/proc") ? readdirSync("/proc").map(Number).filter(Boolean) : [];
    for (const pid of pids) if (killIfOwn(pid, directory)) killed.add(pid);
  }
  try {
    rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  } catch (error) {
    console.error(`could not remove ${directory}: ${error.message}`);
  }
}

function killIfOwn(pid, directory) {
  try {
    const read = (name) => readFileSync(`/proc/${pid}/${name}`, "utf8");
    const isOwn =
      read("environ").includes(`TMPDIR=${directory}`) ||
      read("cmdline").includes(`--data-dir\0${directory}/`);
    return isOwn && process.kill(pid, "SIGKILL");
  } catch {
    // The process has ended, or belongs to another user.
    return false;
  }
}
