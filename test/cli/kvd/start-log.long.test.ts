import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { KVD } from "../../../src/cli/kvd.ts";
import { runProgram } from "../../../src/cli/shared/program/program.ts";
import { ROOT_GROUP, slot } from "../../../src/core/base/ids.ts";
import { entryKey, LOG_TABLES } from "../../../src/node/storage/format/schema.ts";
import { LmdbEnvironment } from "../../../src/node/storage/lmdb/lmdb-environment.ts";
import { freePorts } from "../../../src/tools/dev/ports.ts";
import { FakeTerminal } from "../../framework/processes/fake-terminal.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { makeLeft, puts } from "../left-directory.ts";

const PROGRAM = join(REPOSITORY, "bin/kvd");
const dir = mkdtempSync(join(tmpdir(), "kvd-start-log-test-"));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));

const path = join(dir, "node");
const [port, otherPort] = await freePorts(2);
const made = ["init", "--single", "--listen", `127.0.0.1:${port}`, "--data-dir", path];
t.equal(await runProgram(KVD, made, new FakeTerminal()), 0);

/** Starts the node below a limit of the shell's, stops it once it serves, and again; how it ended, and its log. */
async function startBelow(
  limit: string,
  ...more: readonly string[]
): Promise<{ readonly ended: unknown[]; readonly log: string }> {
  const own = ["start", "--data-dir", path, "--security", "plain", "--http-listen", "off", ...more];
  const words = [process.execPath, PROGRAM, ...own];
  const child = execFile("bash", ["-c", `${limit}; exec "$@"`, "bash", ...words]);
  let log = "";
  child.stderr?.on("data", (text: string) => {
    log += text;
    if (/ (?:started|stopping) /.test(text)) child.kill("SIGTERM");
  });
  return { ended: await once(child, "close"), log };
}

t.test("a limit on files that is too small for the journal is refused in one line", async (t) => {
  const { ended, log } = await startBelow("ulimit -f 1024");
  t.same(ended, [9, null]);
  t.match(log, /^kvd: \S+journal cannot be used: .*; raise ulimit -f.*\n$/);
});

t.test("a disk that takes no more ends the process by SIGKILL, and the log says why", async (t) => {
  // No file may grow beyond 8 KiB: enough for the lock, too little for a commit.
  const { ended, log } = await startBelow("ulimit -f 8");
  t.same(ended, [null, "SIGKILL"]);
  t.match(log, / error fatal reason="log: a commit failed/);
});

t.test("a state that is made afresh from the log is a warning that says why", async (t) => {
  rmSync(join(path, "state-1", "data.mdb"));
  const { ended, log } = await startBelow("true");
  t.same(ended, [0, null], "told to stop, and told again");
  const warning = /^\S+ warning state_rebuilt reason="\S+\/state-1\/data\.mdb is missing"$/m;
  t.match(log, warning);
  t.ok(log.search(warning) < log.indexOf(" started "), "before anything else is done with it");
});

t.test("a node that listens elsewhere than the members believe says so, and starts", async (t) => {
  const listen = `127.0.0.1:${otherPort}`;
  const { ended, log } = await startBelow("true", "--listen", listen);
  t.same(ended, [0, null]);
  t.match(log, ` warning listens_elsewhere node=n1 listen=${listen} known_at=127.0.0.1:${port}\n`);
  t.match(log, ` started node=n1 listen=${listen} `);
});

t.test("a warning of Node is a line of the log like any other", async (t) => {
  const code = "process.once('SIGTERM',()=>process.emitWarning('careful'))";
  const { log } = await startBelow(`export NODE_OPTIONS="--import=data:text/javascript,${code}"`);
  t.match(log, /^\S+ warning runtime_warning name=Warning message=careful$/m);
  t.notMatch(log, /^\(node:/m);
});

t.test("a damaged record of the log is a warning that says what to do", async (t) => {
  rmSync(path, { recursive: true });
  await makeLeft(path, { node: 1, voters: 1, slots: puts(3), learned: 4, flushed: 2 });
  const environment = new LmdbEnvironment({ path: join(path, "log"), tables: LOG_TABLES, mode: "write" });
  const key = entryKey(ROOT_GROUP, slot(2), 0);
  await environment.commit([{ table: "entries", key, value: new Uint8Array(40) }]);
  await environment.close();
  const { log } = await startBelow("true", "--listen", `127.0.0.1:${port}`);
  t.match(log, / warning log_damaged group=0 slots=1 first=2 advice=".*kvadm recover"/);
});
