import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import t from "tap";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { madeNode, NO_CONTAINERS, startContained } from "./contained.ts";

const options = { skip: NO_CONTAINERS, timeout: 300_000 };

/** Opens a pipe that has no other end, which keeps a thread of the process for good, as a failed disk does. */
const HANGING = 'import { open } from "node:fs"; open(process.env.KVD_TEST_PIPE, "r", () => undefined);';
const BREAKING = 'process.once("SIGUSR2", () => { throw new Error("planted"); });';

t.test(
  "a broken invariant ends a container though its disk hangs, and nothing is said after",
  options,
  async (t) => {
    await withDirectory(async (directory) => {
      const start = await madeNode(join(directory, "data"));
      const pipe = join(directory, "pipe");
      spawnSync("mkfifo", [pipe]);
      const planted = join(directory, "planted.mjs");
      writeFileSync(planted, `${HANGING}\n${BREAKING}\n`);
      const environment = { KVD_TEST_PIPE: pipe, NODE_OPTIONS: `--import=${planted}` };
      const node = startContained("kvd", start, { environment });
      await node.until("info serving");
      node.signal("SIGUSR2");
      const { status, stderr } = await node.ended;
      t.not(status, 0);
      const [, after] = stderr.split(/^.* error fatal .*planted.*$/m);
      t.notMatch(after, /^\d{4}-/m, "no line of the log");
    });
  },
);

t.test("a container's node stops as asked", options, async (t) => {
  for (const signal of ["SIGTERM", "SIGINT"] as const) {
    await withDirectory(async (directory) => {
      const node = startContained("kvd", await madeNode(join(directory, "data")));
      await node.until("info serving");
      node.signal(signal);
      t.match(await node.ended, { status: 0, stderr: /info stopped/ }, signal);
    });
  }
});

t.test("signals end what does not listen for them, as outside of a container", options, async (t) => {
  const statuses = { SIGINT: 130, SIGTERM: 143, SIGHUP: 129 } as const;
  for (const [signal, status] of Object.entries(statuses)) {
    const waiting = startContained("kvcli", ["get", "x", "--endpoints", "127.0.0.1:9", "--timeout", "5m"]);
    let isOver = false;
    const ended = waiting.ended.finally(() => {
      isOver = true;
    });
    // A signal that arrives before the program runs is lost.
    while (!isOver) {
      waiting.signal(signal as keyof typeof statuses);
      await sleep(50);
    }
    t.equal((await ended).status, status, signal);
  }
});
