import { spawn, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { isDeepStrictEqual } from "node:util";
import t, { type Test } from "tap";
import { ROOT_GROUP, slot } from "../../../src/core/base/ids.ts";
import { openDataDirectory } from "../../../src/node/storage/data-directory.ts";
import { SIZES } from "../../../src/node/storage/sizes.ts";
import { moduleAt } from "../../framework/repository.ts";
import { initialised } from "../../framework/storage/scratch.ts";
import { deps, entryAt, pattern } from "../../framework/storage/storage-fixture.ts";

const CHILD = fileURLToPath(moduleAt(import.meta, "commit-child.ts"));
const KILL_ROUNDS = 10;

/** Runs a child that commits until it is killed, after it said `commits` of them; answers the last one said. */
function commitAndKill(directory: string, commits: number, words = ["1000000"]): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [CHILD, directory, ...words], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    let text = "";
    child.stdout.setEncoding("utf8").on("data", (chunk: string) => {
      text += chunk;
      if (text.split("\n").length > commits + 1) child.kill("SIGKILL");
    });
    child.on("error", reject);
    // Read the pipe to its end, so that every acknowledgement before the kill counts.
    child.on("close", () => {
      const said = text.split("\n").slice(0, -1).map(Number).filter(Number.isInteger);
      resolve(said.at(-1) ?? 0);
    });
  });
}

t.test("after kill -9 every acknowledged commit is there, and nothing half-written", async (t) => {
  const directory = await initialised(t);
  for (let round = 1; round <= KILL_ROUNDS; round++) {
    // A checkpoint begins after 128 commits.
    const acknowledged = await commitAndKill(directory, round % 5 === 0 ? 130 : round * 7);
    const storage = await openDataDirectory(directory, deps);
    const log = storage.recoverLog(ROOT_GROUP);
    t.ok(log.learned > acknowledged, `round ${round}: ${acknowledged} acknowledged, learned ${log.learned}`);
    t.same([...log.damaged], []);
    const reader = storage.logReader(ROOT_GROUP);
    for (let at = 1; at < log.end; at++) {
      const same = isDeepStrictEqual(reader.read(slot(at)), entryAt(at, pattern(3000, at)));
      if (!same) t.fail(`slot ${at} is not as it was written`);
    }
    await storage.close();
  }
});

/** Checks that all keys are those of one flush, and returns its number. */
async function wholeFlush(t: Test, directory: string): Promise<number> {
  const storage = await openDataDirectory(directory, {
    ...deps,
    onStateLost: (reason) => void t.fail(reason),
  });
  const state = storage.state(ROOT_GROUP);
  const { watermark } = state.recovered;
  const revisions = [...state.range(new Uint8Array(0), undefined)].map(([, record]) => record.modRevision);
  t.same([revisions.length, ...new Set(revisions)], [SIZES.smallRowsMax + 1, watermark]);
  await storage.close();
  return watermark - 1;
}

t.test("after kill -9 a large flush of the state is there whole or not at all", async (t) => {
  const directory = await initialised(t);
  const acknowledged = await commitAndKill(directory, 3, ["30", "flushes", "pieces"]);
  t.ok(acknowledged >= 3 && (await wholeFlush(t, directory)) >= acknowledged);
});

const CALLS = "trace=fdatasync,fsync,pwrite64,pwritev,write,writev,openat,msync";

/** The child's system calls on one file and on standard output, in order. */
function traceCommits(directory: string, mode: readonly string[], file = "log/data.mdb"): string[] {
  const trace = `${directory}.trace`;
  const args = ["-f", "-y", "-o", trace, "-e", CALLS, process.execPath, CHILD, directory, "5", ...mode];
  const run = spawnSync("strace", args, { encoding: "utf8" });
  if (run.status !== 0) throw new Error(`strace: ${run.stderr}`);
  const lines = readFileSync(trace, "utf8").split("\n");
  return lines.filter((line) => line.includes(file) || /write\(1</.test(line) || line.includes("resumed"));
}

/** Whether each acknowledgement follows a sync of the pages and then a synchronous write of the meta page. */
function isSynced(lines: readonly string[]): boolean {
  const synchronousFiles = new Set<string>();
  for (const line of lines) {
    const opened = /openat\(.*O_DSYNC.* = ([0-9]+)/.exec(line);
    if (opened?.[1] !== undefined) synchronousFiles.add(opened[1]);
  }
  let pagesWritten = false;
  let synced = false;
  let metaWritten = false;
  let acknowledged = 0;
  let ready = false;
  for (const line of lines) {
    const file = /(?:pwrite64|pwritev|writev)\(([0-9]+)</.exec(line)?.[1];
    if (/write\(1<.*"ready/.test(line)) ready = true;
    else if (!ready) continue;
    else if (/write\(1</.test(line)) {
      if (!metaWritten) return false;
      acknowledged++;
      pagesWritten = synced = metaWritten = false;
    } else if (/f(data)?sync\(/.test(line) && pagesWritten) synced = true;
    else if (file !== undefined && synchronousFiles.has(file)) metaWritten = synced;
    else if (file !== undefined) pagesWritten = true;
  }
  return acknowledged === 5;
}

/** Whether each acknowledgement follows the end of a write to a file that was opened as synchronous. */
function isJournaled(lines: readonly string[]): boolean {
  const ready = lines.findIndex((line) => /write\(1<.*"ready/.test(line));
  const opened = lines.slice(0, ready).findLast((line) => /openat\(.*journal/.test(line)) ?? "";
  const steps = lines.slice(ready + 1).map((line) => {
    if (/ write\(1</.test(line)) return "acknowledged;";
    return /pwrite64.* = 4096$/.test(line) ? "written," : "";
  });
  return opened.includes("O_DSYNC") && steps.join("") === "written,acknowledged;".repeat(5);
}

const hasStrace = spawnSync("strace", ["-V"]).status === 0;

t.test(
  "a commit is done only after its synchronous write to the journal",
  { skip: hasStrace ? false : "strace is not installed" },
  async (t) => {
    t.ok(isJournaled(traceCommits(await initialised(t), [], "log/journal")));
    const unsynced = traceCommits(await initialised(t), ["nosync"], "log/journal");
    t.notOk(isJournaled(unsynced), "without syncs this test fails");
  },
);

t.test(
  "a large commit is done only after fdatasync of its pages and the synchronous write of the meta page",
  { skip: hasStrace ? false : "strace is not installed" },
  async (t) => {
    t.ok(isSynced(traceCommits(await initialised(t), ["large"])));
    t.notOk(
      isSynced(traceCommits(await initialised(t), ["large", "nosync"])),
      "without syncs this test fails",
    );
  },
);

t.test(
  "a failing sync or a short write ends the process: nothing is acknowledged after it",
  { skip: hasStrace ? false : "strace is not installed" },
  async (t) => {
    const faults = [
      ["data.mdb", "fdatasync:error=EIO:when=3+", "large"],
      ["data.mdb", "fdatasync:error=EIO:when=9+", "large"],
      ["journal", "pwrite64:error=EIO:when=3+"],
      ["journal", "pwrite64:retval=0:when=3+"],
    ] as const;
    for (const [file, fault, ...modes] of faults) {
      const directory = await initialised(t);
      const args = ["-f", "-o", "/dev/null", "-P", join(directory, "log", file), "-e", `inject=${fault}`];
      const child = [process.execPath, CHILD, directory, "50", ...modes];
      const run = spawnSync("strace", [...args, ...child], { encoding: "utf8", timeout: 60_000 });
      const said = run.stdout.trim().split("\n").map(Number).filter(Number.isInteger);
      t.not(run.status, 0);
      t.match(run.stderr, /log: a commit failed: (?:Input.output error|EIO|short write: 0)/);
      // strace counts the calls of each thread of the pool by themselves.
      t.ok(said.length < 50, `it stopped after ${said.length} commits`);
      const storage = await openDataDirectory(directory, deps);
      t.ok(storage.recoverLog(ROOT_GROUP).end > (said.at(-1) ?? 0), "what was acknowledged before is there");
      await storage.close();
    }
  },
);

t.test(
  "the thread for large flushes syncs as the log does, and its failure ends the process",
  { skip: hasStrace ? false : "strace is not installed" },
  async (t) => {
    t.ok(isSynced(traceCommits(await initialised(t), ["flushes"], "state-1/data.mdb")));
    const failFrom = async (sync: number, ...modes: string[]) => {
      const directory = await initialised(t);
      const only = ["-P", join(directory, "state-1", "data.mdb"), "-e", "trace=fdatasync"];
      const args = ["-f", "-o", "/dev/null", ...only, "-e", `inject=fdatasync:error=EIO:when=${sync}+`];
      const child = [process.execPath, CHILD, directory, "9", "flushes", ...modes];
      const run = spawnSync("strace", [...args, ...child], { encoding: "utf8", timeout: 60_000 });
      t.match(run.stderr, /state: a commit failed: Input\/output error/);
      return [run.status, run.stdout, await wholeFlush(t, directory)];
    };
    t.same(await failFrom(3), [1, "ready\n1\n2\n", 2], "one thread makes all of these commits");
    t.same(await failFrom(8, "pieces"), [1, "ready\n1\n", 1], "also in the middle of a flush");
  },
);

t.test(
  "a start syncs the state, whose last commit may be only in the page cache",
  { skip: hasStrace ? false : "strace is not installed" },
  async (t) => {
    const directory = await initialised(t);
    const only = ["-P", join(directory, "state-1", "data.mdb"), "-e", "trace=fsync,fdatasync"];
    const child = [process.execPath, CHILD, directory, "0"];
    const run = spawnSync("strace", ["-f", ...only, ...child], { encoding: "utf8", timeout: 60_000 });
    t.match(run, { stdout: /^ready\n/, stderr: /sync\(\d+/ });
  },
);
