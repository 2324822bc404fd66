import t from "tap";
import { type Grain, parseSamples, stageOf } from "../../bench/profile/stage.ts";
import { SymbolTable } from "../../bench/profile/symbol-table.ts";

const SAMPLES = parseSamples(`
   7/7
\t    7f01 JS:*compare file:///kvd/build/src/core/base/bytes.js:3:1
\t    7f02 JS:^apply file:///kvd/build/src/core/kv/machine.js:9:1
\t    7f03 JS:~step file:///kvd/build/src/node/runtime/node.js:5:1

   7/7
\tffffffff81000000 __x64_sys_sendmsg
\t    7f04 JS:*send node:dgram:576:33
\t    7f05 JS:* file:///kvd/build/src/system/io/udp-network.js:2:1

   7/7
\t    1f06 v8::internal::Heap::CollectGarbage
\t    7f02 JS:^apply file:///kvd/build/src/core/kv/machine.js:9:1

   7/9
\tffffffff81000001 __x64_sys_fdatasync

`);

const stages = (grain: Grain): readonly string[] => SAMPLES.map((sample) => stageOf(sample, grain));

t.test("a sample counts for the innermost source file, unless the collector interrupted it", async (t) => {
  t.strictSame(stages("folder"), [
    "kv",
    "io/udp-network",
    "garbage collector",
    "other threads: LMDB and disk",
  ]);
  t.equal(stages("file")[0], "base/bytes");
  t.strictSame(stages("function").slice(0, 2), ["base/bytes compare", "io/udp-network (anonymous)"]);
});

t.test("the address of a sample shows whether the kernel was running", async (t) => {
  t.strictSame(
    SAMPLES.map(({ isInKernel }) => isInKernel),
    [false, true, false, true],
  );
});

t.test("an address that V8 has reused belongs to the later code", async (t) => {
  const symbols = new Map([[7, new SymbolTable("ff0 40 JS:~dead\n0x1000 10 JS:*alive\n")]]);
  const script = "7/7\n 1008 JS:~dead\n 1010 JS:~dead\n 2000 epoll_pwait\n";
  t.same(parseSamples(script, symbols)[0]?.frames, ["JS:*alive", "JS:~dead", "epoll_pwait"]);
});
