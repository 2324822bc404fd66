import t from "tap";
import { DirectorySize } from "../../../src/node/daemon/directory-size.ts";

t.test(
  "requests share a walk, a new stage begins another, and a stalled one holds up no answer",
  async (t) => {
    const walks: ((bytes: number) => void)[] = [];
    const timeouts: (() => void)[] = [];
    let nowMs = 0;
    const after = (_ms: number, action: () => void) => {
      timeouts.push(action);
      return { cancel: () => undefined };
    };
    const size = new DirectorySize(
      () => new Promise((end) => walks.push(end)),
      { nowMs: () => nowMs },
      { after },
    );
    const first = [size.bytes("copying"), size.bytes("copying")];
    nowMs = 10;
    walks[0]?.(900);
    t.same([await Promise.all(first), await size.bytes("copying"), walks.length], [[900, 900], 900, 1]);
    const smaller = size.bytes("idle");
    walks[1]?.(100);
    t.equal(await smaller, 100);
    nowMs = 60_000;
    const stalled = size.bytes("idle");
    timeouts[2]?.();
    nowMs = 120_000;
    t.same([await stalled, await size.bytes("idle"), walks.length], [100, 100, 3]);
  },
);
