import { present } from "../../../src/core/base/assert.ts";
import { FIRST_ADMIN } from "../../../src/lab/world/encrypted-transport.ts";
import type { Member } from "../../../src/lab/world/member.ts";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { SlowCluster } from "./slow-cluster.ts";

/** Like `virtualCluster`, with this `disk.reserve`. It has no reference store, which would expect every expiry on time. */
export function smallDisks(size: number, reserveBytes: number, seed = 1) {
  const kept = { slots: 100, bytes: reserveBytes / 4 };
  const keeping = {
    tail: kept,
    snapshotPeriod: { slots: 10_000, bytes: 2 ** 30 },
    space: { reserveBytes, quotaBytes: undefined },
  };
  const cluster = new SlowCluster(
    { seed, crypto: new SystemCrypto(), settle: settledPromises },
    { size, keeping },
  );
  const { scheduler, members } = cluster;
  return {
    members,
    trace: cluster.trace,
    network: cluster.network,
    client: cluster.client(FIRST_ADMIN, members),
    /** Lets virtual time pass until the call has ended. */
    async ended<Answer>(call: Promise<Answer>): Promise<Answer> {
      await cluster.play(Promise.allSettled([call]).then(() => undefined));
      return call;
    },
    runFor: (forMs: number, isDone = (): boolean => false) =>
      scheduler.run(scheduler.nowMs + forMs, settledPromises, isDone),
    leader: (): Member =>
      present(
        members.find(({ isUp, isServing }) => isUp && isServing),
        "a node leads",
      ),
  };
}
