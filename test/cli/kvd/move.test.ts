import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../../src/cli/kvadm.ts";
import { KVD } from "../../../src/cli/kvd.ts";
import { type Program, runProgram } from "../../../src/cli/shared/program/program.ts";
import { formatMoved } from "../../../src/node/settings/moved-text.ts";
import { readMovedMembers, writeMovedMembers } from "../../../src/node/storage/directory/text-files.ts";
import { FakeTerminal } from "../../framework/processes/fake-terminal.ts";

const dir = mkdtempSync(join(tmpdir(), "kvd-move-test-"));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));
const [file, node] = [join(dir, "cluster.yaml"), join(dir, "n1")];

async function run(program: Program, ...argv: string[]) {
  const terminal = new FakeTerminal();
  return { status: await runProgram(program, argv, terminal), stderr: terminal.stderr };
}

const membersAt = (ports: Record<string, number>) =>
  Object.entries(ports).map(([name, port]) => `${name}=127.0.0.1:${port}`);
const move = (ports: Record<string, number>) => run(KVD, "move", ...membersAt(ports), "--data-dir", node);

await run(KVADM, "cluster", "new", ...membersAt({ n1: 7401, n2: 7402, n3: 7403 }), "-f", file);
await run(KVD, "init", "--cluster", file, "--node", "n1", "--data-dir", node);

t.test("two members may swap their addresses, but not share one", async (t) => {
  for (const ports of [{ n1: 7402 }, { n1: 7500, n2: 7500 }])
    t.match(await move(ports), { status: 2, stderr: /n1 cannot use \S+ n2 already has that address/ });
  t.notOk(readMovedMembers(node));
  t.match(await move({ n1: 7402, n2: 7401 }), { status: 0 });
});

t.test("an earlier move has taken its new address, and freed its old one", async (t) => {
  t.match(await move({ n3: 7500 }), { status: 0 });
  const before = readMovedMembers(node);
  t.match(await move({ n1: 7500 }), { status: 2, stderr: /n3 already has that address/ });
  t.equal(readMovedMembers(node), before);
  t.match(await move({ n1: 7403 }), { status: 0 });
});

t.test("an earlier move is void once the log has another address for its member", async (t) => {
  const host = "127.0.0.1";
  await writeMovedMembers(
    node,
    formatMoved([{ name: "n3", from: { host, port: 7300 }, to: { host, port: 7500 } }]),
  );
  t.match(await move({ n1: 7403 }), { status: 2, stderr: /n3 already has that address/ });
  t.match(await move({ n1: 7500 }), { status: 0 });
});
