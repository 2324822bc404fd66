import t from "tap";
import { Fifo } from "../../../src/core/transport/fifo.ts";

t.test("a queue behaves like an array while it wraps, grows and shrinks", async (t) => {
  const fifo = new Fifo<number>();
  for (const rounds of [3, 2000, 5]) {
    const pushed: number[] = [];
    const shifted: (number | undefined)[] = [];
    for (let round = 0; round < rounds; round++) {
      for (let count = 0; count < 3; count++) fifo.push(pushed.push(pushed.length) - 1);
      shifted.push(fifo.shift(), fifo.shift());
    }
    t.equal(shifted.join(), pushed.splice(0, 2 * rounds).join());
    t.same([fifo.length, fifo.peek(), fifo.get(rounds - 1)], [rounds, pushed[0], pushed.at(-1)]);
    const isEven = (value: number) => value % 2 === 0;
    fifo.filter(isEven);
    t.equal(Array.from({ length: fifo.length }, () => fifo.shift()).join(), pushed.filter(isEven).join());
    t.same([fifo.peek(), fifo.shift(), fifo.length], [undefined, undefined, 0]);
  }
});
