import { join } from "node:path";
import t from "tap";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { madeNode, NO_CONTAINERS, startContained } from "./contained.ts";

const options = { skip: NO_CONTAINERS, timeout: 300_000 };
const IN_USE = { status: 8, stderr: /is in use by another process, maybe in another container: stop/ };

t.test("containers that share a data directory exclude each other", options, async (t) => {
  await withDirectory(async (directory) => {
    const data = join(directory, "data");
    const start = await madeNode(data);
    const ends = (name: "kvd" | "kvadm", ...args: string[]) =>
      startContained(name, args, { isOffline: true }).ended;

    const node = startContained("kvd", start);
    await node.until("info serving");
    t.match(await ends("kvd", ...start), IN_USE, "kvd start");
    t.match(await ends("kvadm", "recover", "--dry-run", data), IN_USE, "kvadm recover");
    t.match(await ends("kvadm", "inspect", data), IN_USE, "kvadm inspect, which has the same process id");
    t.match(await runProgram("kvadm", ["inspect", data]), { status: 0 }, "another one may look");

    node.signal("SIGKILL");
    await node.ended;
    t.match(await ends("kvadm", "inspect", data), { status: 0 }, "inspect, once the node was killed");
    const next = startContained("kvd", start);
    await next.until("info serving");
    next.signal("SIGTERM");
    t.match(await next.ended, { status: 0 }, "the next one");
  });
});
