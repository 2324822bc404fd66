import t from "tap";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";

t.test("whatever promises lead to is done when it returns", async (t) => {
  for (let round = 0; round < 600; round++) {
    let depth = 0;
    const descend = async (left: number): Promise<void> => {
      if (left === 0) return;
      await Promise.resolve();
      depth++;
      await descend(left - 1);
    };
    void descend(100);
    await settledPromises(round % 2 === 0);
    if (depth !== 100) t.fail(`${depth} of 100 in round ${round}`);
  }
  t.pass("600 rounds");
});

t.test("timers fire during a pass", async (t) => {
  let hasFired = false;
  setTimeout(() => {
    hasFired = true;
  }, 0);
  for (let count = 0; count < 1_000_000 && !hasFired; count++) await settledPromises(true);
  t.ok(hasFired);
});

t.test(
  "it also waits when the callback of an event calls it, as in a worker's first iteration",
  async (t) => {
    const order: string[] = [];
    await new Promise((resolve) =>
      setImmediate(() => {
        void Promise.resolve()
          .then()
          .then()
          .then(() => order.push("chain"));
        void settledPromises().then(() => resolve(order.push("settled")));
      }),
    );
    t.same(order, ["chain", "settled"]);
  },
);
