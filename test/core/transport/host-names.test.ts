import t from "tap";
import type { Lookup } from "../../../src/core/base/seams.ts";
import { HostNames } from "../../../src/core/transport/host-names.ts";

/** A name server that answers when the test says so. */
class NameServer {
  readonly asked: { host: string; done: (addresses: readonly string[]) => void }[] = [];
  readonly lookup: Lookup = (host, done) => {
    this.asked.push({ host, done });
  };

  answer(...addresses: readonly string[]): void {
    this.asked.shift()?.done(addresses);
  }
}

const DB1 = { host: "db1", port: 7400 };

t.test("a name is resolved once, and its IP address is cached", async (t) => {
  const server = new NameServer();
  const names = new HostNames(server.lookup);
  let calls = 0;
  t.equal(
    names.at(DB1, () => calls++),
    undefined,
  );
  t.equal(names.at(DB1), undefined);
  t.equal(server.asked.length, 1);
  server.answer("10.0.0.1", "10.0.0.2");
  t.equal(calls, 1);
  t.same(names.at(DB1), { host: "10.0.0.1", port: 7400 });
  t.same(names.at({ host: "db1", port: 9 }), { host: "10.0.0.1", port: 9 });
  t.equal(server.asked.length, 0);
});

t.test("without an answer the next address is tried, and the name looked up again", async (t) => {
  const server = new NameServer();
  const names = new HostNames(server.lookup);
  names.at(DB1);
  server.answer("10.0.0.1", "10.0.0.2");
  names.invalidate(DB1);
  t.equal(names.at(DB1)?.host, "10.0.0.2");
  server.answer("10.0.0.2", "10.0.0.1");
  t.equal(names.at(DB1)?.host, "10.0.0.2", "the one in use stays in use");
  names.invalidate(DB1);
  server.answer("10.0.0.7");
  t.equal(names.at(DB1)?.host, "10.0.0.7", "the machine has moved");
});

t.test("a name keeps its last address when a lookup briefly fails", async (t) => {
  const server = new NameServer();
  const names = new HostNames(server.lookup);
  names.at(DB1);
  server.answer("10.0.0.1");
  names.invalidate(DB1);
  server.answer();
  t.equal(names.at(DB1)?.host, "10.0.0.1");
});

t.test("an unknown name is looked up again when it is needed", async (t) => {
  const server = new NameServer();
  const names = new HostNames(server.lookup);
  names.at(DB1);
  server.answer();
  t.equal(server.asked.length, 0);
  t.equal(names.at(DB1), undefined);
  server.answer("10.0.0.1");
  t.equal(names.at(DB1)?.host, "10.0.0.1");
});
