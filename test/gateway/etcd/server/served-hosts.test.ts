import { setImmediate } from "node:timers/promises";
import t from "tap";
import { ServedHosts } from "../../../../src/gateway/etcd/server/served-hosts.ts";

t.test("a name is retried until it resolves, survives a DNS outage, and can move", async (t) => {
  let found: readonly string[] = [];
  const due: (() => void)[] = [];
  const events: string[] = [];
  const hosts = new ServedHosts(["n1.test"], {
    lookup: (_host, done) => done(found),
    timers: {
      after: (_ms, action) => {
        due.push(action);
        return { cancel() {} };
      },
    },
    log: (_level, event) => events.push(event),
  });
  const served = () => ["10.0.0.1", "10.0.0.2"].filter((localAddress) => hosts.serves({ localAddress }));
  const wait = async (): Promise<void> => {
    for (let round = 0; round < 3; round++) {
      due.shift()?.();
      await setImmediate();
    }
  };
  await hosts.refresh();
  await wait();
  t.same([served(), events], [[], ["etcd_host_unresolved"]]);
  found = ["10.0.0.1"];
  await wait();
  t.same([due, events.slice(1)], [[], ["etcd_host_resolved"]], "no timer is left");
  for (found of [[], ["10.0.0.2"]]) {
    t.same(served(), ["10.0.0.1"]);
    await wait();
  }
  t.same(served(), ["10.0.0.2"]);
});
