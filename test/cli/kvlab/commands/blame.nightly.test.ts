import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import t from "tap";
import { REPOSITORY } from "../../../framework/repository.ts";
import { kvlab, openingMoment, SMALL_SEED } from "./kvlab.ts";

t.setTimeout(300_000);
const dir = mkdtempSync(join(tmpdir(), "kvlab-test-"));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));
const page = join(dir, "page.html");

t.test("a real failure is traced to an earlier moment, and the debugger opens there", async (t) => {
  // This mutant fails at the first promise. With --within 0, a branch with a later election escapes.
  const argv = ["blame", "3", "--trials", "4", "--within", "0", "-j", "1", "--html", page];
  const child = spawn(process.execPath, ["--import", "./preload.js", "kvlab.js", ...argv], {
    cwd: join(REPOSITORY, "build/test/checks/mutants"),
    env: { ...process.env, MUTANT: "promise-before-write" },
  });
  t.teardown(() => child.kill("SIGKILL"));
  const [stdout, stderr, [status]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, "close"),
  ]);
  t.equal(status, 1);
  const at = Number(/^(\d+) ms +[0-3]\/4 +#*\.+ {2}<- last escape$/m.exec(stdout)?.[1]);
  t.ok(at <= Number(/^seed 3 fails at (\S+) ms: I8 /.exec(stdout)?.[1]), stdout);
  t.match(stderr, new RegExp(`^kvlab: from ${at} ms, [0-3] of 4 branches`, "m"), "a pipe gets the progress");
  t.has(openingMoment(page), { at, kind: "blame:" });
});

t.test("a seed that passes has nothing to blame", async (t) => {
  t.match(await kvlab("blame", SMALL_SEED, "--html", page), {
    status: 0,
    stdout: /^seed 21: no violations in \d+ ms, so there is nothing to blame\n/,
    stderr: /no page was written/,
  });
});

t.test("bad arguments are refused", async (t) => {
  t.match(await kvlab("blame", "x"), { status: 2, stderr: /'x' is not a seed/ });
  t.match(await kvlab("blame", "1", "--trials", "0"), { status: 2, stderr: /--trials: '0' is not/ });
});
