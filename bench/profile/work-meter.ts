// Preloaded into a program, to report its work on descriptor 3 when it exits.
import { Hash } from "node:crypto";
import { writeSync } from "node:fs";
import { constants, PerformanceObserver } from "node:perf_hooks";
import zlib from "node:zlib";

export interface Work {
  hashedBytes: number;
  checksummedBytes: number;
  fullCollections: number;
}

const work: Work = { hashedBytes: 0, checksummedBytes: 0, fullCollections: 0 };

Hash.prototype.update = new Proxy(Hash.prototype.update, counting("hashedBytes"));
zlib.crc32 = new Proxy(zlib.crc32, counting("checksummedBytes"));

new PerformanceObserver((list) => {
  for (const entry of list.getEntries())
    if (entry.toJSON().detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) work.fullCollections++;
}).observe({ type: "gc" });

process.on("exit", () => writeSync(3, JSON.stringify(work)));

function counting<Target extends (...args: never[]) => unknown>(field: keyof Work): ProxyHandler<Target> {
  return {
    apply(target, self, args) {
      work[field] += args[0].length;
      return Reflect.apply(target, self, args);
    },
  };
}
