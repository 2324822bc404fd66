import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { kvlab, openingMoment } from "./kvlab.ts";

const dir = mkdtempSync(join(tmpdir(), "kvlab-test-"));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));
const page = join(dir, "page.html");

t.test("a failing seed of a lesson names a command that replays it", async (t) => {
  const run = await kvlab("run", "-S", "ping-pong-flawed", "--seeds", "1", "-j", "1");
  t.equal(run.status, 1);
  const argv = /^replay {2}kvlab (.*)$/m.exec(run.stdout)?.[1]?.split(" ") ?? [];
  t.match(await kvlab(...argv), { status: 1, stdout: /← server pong.*seed 1: BROKEN an answered ping/s });
  await kvlab(...argv, "--html", page);
  t.match(openingMoment(page).title, /^an answered ping has arrived/);
  t.match(await kvlab("replay", "1", "-S", "ping-pong"), { status: 0, stdout: /no violations/ });
});

t.test("the counter-example of a lesson is printed, and opens in the debugger", async (t) => {
  t.match(await kvlab("explore", "-S", "exactly-once-flawed", "--html", page), {
    status: 1,
    stdout: /6 +← ann increment\(id:1\)\n +count = 3\n.*BROKEN a request runs at most once/s,
  });
  t.has(openingMoment(page), { at: 6, kind: "violation" });
});

t.test("an unknown lesson, and an option that a lesson would ignore, are refused", async (t) => {
  t.match(await kvlab("run", "-S", "pingpong"), { status: 2, stderr: /did you mean ping-pong\?/ });
  t.match(await kvlab("run", "-S", "rivals"), { status: 2, stderr: /runs only the lessons/ });
  t.match(await kvlab("replay", "1", "-S", "ping-pong", "--to", "5"), {
    status: 2,
    stderr: /--to does not apply/,
  });
  t.match(await kvlab("explore", "-S", "ping-pong", "--timers"), {
    status: 2,
    stderr: /--timers does not apply/,
  });
});
