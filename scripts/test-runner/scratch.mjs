// Each test process has a temporary directory of its own. Daemons leave their process group, so Ctrl-C does
// not reach them; but they inherit that directory as TMPDIR, or have their data in it, which identifies them.
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export function makeScratch() {
  const directory = mkdtempSync(join(tmpdir(), "kvd-t-"));
  // Some tests run programs as another user.
  chmodSync(directory, 0o1777);
  return directory;
}

/** Kills the processes that belong to the directory (on Linux), and removes it. */
export function removeScratch(directory) {
  // A process may start another one just before it is killed, so look again until nothing is new.
  const killed = new Set();
  for (let before = -1; killed.size > before; ) {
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
