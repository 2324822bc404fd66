import t from "tap";
import { type Grain, parseSamples, stageOf } from "../../bench/profile/stage.ts";

const SAMPLES = parseSamples(`
   7/7
\t    7f01 JS:*compare file:///kvd/build/src/base/bytes.js:3:1
\t    7f02 JS:^apply file:///kvd/build/src/kv/machine.js:9:1
\t    7f03 JS:~step file:///kvd/build/src/node/node.js:5:1

   7/7
\tffffffff81000000 __x64_sys_sendmsg
\t    7f04 JS:*send node:dgram:576:33
\t    7f05 JS:* file:///kvd/build/src/io/udp-network.js:2:1

   7/7
\t    1f06 v8::internal::Heap::CollectGarbage
\t    7f02 JS:^apply file:///kvd/build/src/kv/machine.js:9:1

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
