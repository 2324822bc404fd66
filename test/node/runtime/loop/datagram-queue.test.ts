import t from "tap";
import {
  DatagramQueue,
  type Deferrable,
  FULL_PASS_PART,
  HELLO_EVERY_MS,
  PASS_DATAGRAMS,
  QUANTUM_DATAGRAMS,
  QUANTUM_MS_MAX,
  type Receiver,
  SHARES,
} from "../../../../src/node/runtime/loop/datagram-queue.ts";

const FROM = { host: "127.0.0.1", port: 1 };
const KINDS = ["member", "packet", "hello"] as const;
type Kind = (typeof KINDS)[number];

const many = (count: number, kind: Kind): Kind[] => new Array(count).fill(kind);

/** `pass` reads datagrams of these kinds, ends the pass, and returns the kinds that were handled in it. */
function setUp(bytes = 8, screen: Receiver["screen"] = () => true) {
  const waiting: (() => void)[] = [];
  const handled: Uint8Array[] = [];
  const clock = { ms: 0 };
  const waits: number[] = [];
  const dropped: Deferrable[] = [];
  const kindOf = (datagram: Uint8Array): Kind => KINDS[datagram[0] as number] as Kind;
  const queue = new DatagramQueue(
    { timers: { soon: (action) => void waiting.push(action) }, clock: { nowMs: () => clock.ms } },
    {
      kindOf: (datagram) => (kindOf(datagram) === "member" ? undefined : (kindOf(datagram) as Deferrable)),
      handle: (datagram) => handled.push(datagram),
      screen,
      principalOf: (_datagram, { host }) => host,
      onWait: (_datagram, _principal, waitMs) => waits.push(waitMs),
      onDropped: (kind) => dropped.push(kind),
    },
  );
  let count = 0;
  const pass = (kinds: readonly Kind[] = [], fromOf = (_index: number) => FROM): Kind[] => {
    const before = handled.length;
    for (const [index, kind] of kinds.entries()) {
      const datagram = new Uint8Array(bytes).fill(KINDS.indexOf(kind), 0, 1);
      new DataView(datagram.buffer).setUint32(4, count++);
      queue.take(datagram, fromOf(index));
    }
    for (const action of waiting.splice(0)) action();
    return handled.slice(before).map(kindOf);
  };
  const drain = (): void => {
    while (waiting.length > 0) pass();
  };
  const numbers = (): number[] => handled.map(({ buffer }) => new DataView(buffer).getUint32(4));
  return { queue, clock, pass, drain, numbers, waits, dropped, isIdle: () => waiting.length === 0 };
}

t.test("without a backlog, packets are handled as they come and need no callback", async (t) => {
  const { pass, isIdle } = setUp();
  t.same(pass(["packet", "member", "packet"]), ["packet", "member", "packet"]);
  t.ok(isIdle());
});

t.test("a member's datagram overtakes a backlog, and the others follow in their order", async (t) => {
  const { pass, drain, numbers } = setUp();
  const full = many(PASS_DATAGRAMS, "packet");
  t.same(pass(full), full);
  for (let count = 0; count < 100; count++) t.equal(pass(full).length, FULL_PASS_PART * SHARES.packet.served);
  t.same(pass(["packet", "member"]), ["member", ...many(SHARES.packet.served, "packet")]);
  drain();
  const member = 101 * PASS_DATAGRAMS + 1;
  const others = numbers().filter((number) => number !== member);
  t.same(others, [...new Array(member).keys()]);
  t.same(pass(["packet", "member"]), ["packet", "member"], "the backlog is over");
});

t.test("hellos always wait, and a pass takes only a few", async (t) => {
  const { pass } = setUp();
  const { served } = SHARES.hello;
  t.same(pass([...many(2 * served + 1, "hello"), "packet"]), ["packet", ...many(served, "hello")]);
  t.same([pass(), pass(), pass()], [many(served, "hello"), ["hello"], []]);
});

t.test("a full pass serves one hello, and more after other work", async (t) => {
  const { clock, pass } = setUp();
  const full = many(PASS_DATAGRAMS, "hello");
  const served = [0, 2 * HELLO_EVERY_MS, 100, 0].map((workMs) => {
    clock.ms += workMs;
    return pass(full).length;
  });
  t.same(served, [1, 3, SHARES.hello.served, 1]);
});

t.test("a hello that has waited too long is dropped, and takes no time", async (t) => {
  const { clock, pass, dropped } = setUp();
  pass(many(PASS_DATAGRAMS, "hello"));
  clock.ms = SHARES.hello.waitMsMax + 1;
  t.same(pass(["hello"]), ["hello"]);
  t.equal(dropped.length, PASS_DATAGRAMS - 1);
});

t.test("the hellos of a crowd are screened, and those of another principal are not", async (t) => {
  const { pass, drain, numbers } = setUp(8, (_hello, _from, isCrowded) => !isCrowded);
  pass(many(PASS_DATAGRAMS, "hello"), (port) => ({ ...FROM, port }));
  pass(["hello"], () => ({ host: "other", port: 1 }));
  drain();
  t.equal(numbers().length, 17);
  t.ok(numbers().includes(PASS_DATAGRAMS));
});

t.test("in a crowd, the repeat of a waiting hello only keeps that from getting stale", async (t) => {
  const { queue, clock, drain, numbers } = setUp();
  const hello = new Uint8Array(8).fill(KINDS.indexOf("hello"), 0, 1);
  for (const ms of [0, 1000, SHARES.hello.waitMsMax + 1]) {
    clock.ms = ms;
    for (let port = 0; port < 20; port++) queue.take(hello, { ...FROM, port });
  }
  drain();
  t.equal(numbers().length, 20);
});

t.test("an endless flood starves neither packets nor hellos, and its excess is dropped", async (t) => {
  const { pass, drain, numbers, dropped } = setUp();
  const flood = [...many(PASS_DATAGRAMS - 2, "packet"), ...many(2, "hello")];
  for (let count = 0; count < 2000; count++) pass(flood);
  t.same(new Set(Array.from({ length: 4 }, () => pass(flood)).flat()), new Set(["packet", "hello"]));
  t.same(new Set(dropped), new Set(["packet", "hello"]));
  const served = numbers().length;
  drain();
  t.ok(numbers().length - served <= SHARES.packet.waitingMax + SHARES.hello.waitingMax);
  t.equal(numbers().length + dropped.length, 2004 * PASS_DATAGRAMS);
});

t.test("large packets are bounded by their bytes", async (t) => {
  const bytes = 60_000;
  const { pass, drain, numbers } = setUp(bytes);
  for (let count = 0; count < 20; count++) pass(many(PASS_DATAGRAMS, "packet"));
  const served = numbers().length;
  drain();
  t.ok((numbers().length - served) * bytes <= SHARES.packet.bytesMax);
});

t.test("a client's packet does not wait behind the backlog of another client", async (t) => {
  const { pass, numbers } = setUp();
  for (let index = 0; index < 20; index++) pass(many(PASS_DATAGRAMS, "packet"));
  const before = numbers().length;
  pass(["packet"], () => ({ ...FROM, port: 2 }));
  const ahead = numbers().indexOf(20 * PASS_DATAGRAMS) - before;
  t.ok(ahead > 0 && ahead <= QUANTUM_DATAGRAMS, `${ahead} packets go first`);
});

t.test("another principal neither waits behind a heavy one nor finds the queue full", async (t) => {
  for (const kind of ["packet", "hello"] as const) {
    const { pass, numbers, dropped } = setUp();
    let port = 0;
    while (dropped.length === 0) pass(many(PASS_DATAGRAMS, kind), () => ({ ...FROM, port: port++ }));
    const [before, drops] = [numbers().length, dropped.length];
    pass([kind], () => ({ host: "other", port: 1 }));
    const ahead = numbers().indexOf(port) - before;
    t.ok(ahead >= 0 && ahead <= QUANTUM_DATAGRAMS, `${kind}: ${ahead} go first`);
    t.equal(dropped.length, drops);
  }
});

t.test("the guess of a wait follows the speed of the service, but not a pause", async (t) => {
  const waitAfter = (passMs: number): number | undefined => {
    const { clock, pass, waits } = setUp();
    let port = 0;
    for (let count = 0; count < 11; count++, clock.ms += passMs)
      pass(many(PASS_DATAGRAMS, "packet"), () => ({ ...FROM, port: port++ }));
    return waits.at(-1);
  };
  // Nine passes have served 72 senders, and 248 wait.
  t.same(
    [0.73, 100].map(waitAfter).map((waitMs) => Math.round(waitMs ?? 0)),
    [22, 248 * QUANTUM_MS_MAX],
  );
});

t.test("a sender's packets are served together", async (t) => {
  const { pass, drain, numbers } = setUp();
  pass(many(PASS_DATAGRAMS, "packet"));
  const ports = [1, 2, 3, 1, 2, 3];
  pass(many(ports.length, "packet"), (index) => ({ ...FROM, port: ports[index] as number }));
  drain();
  t.same(
    numbers()
      .slice(PASS_DATAGRAMS)
      .map((number) => ports[number - PASS_DATAGRAMS]),
    [1, 1, 2, 2, 3, 3],
  );
});

t.test("a hello that fails the screening takes no room, whichever principal it names", async (t) => {
  const { pass, drain, numbers } = setUp(8, (_hello, { host }) => host === "admin");
  const count = 2 * SHARES.hello.waitingMax;
  pass(many(count + 1, "hello"), (index) => ({ host: index < count ? `${index}` : "admin", port: 1 }));
  drain();
  t.same(numbers(), [count]);
});

t.test("neither a single socket nor many principals can fill a queue", async (t) => {
  for (const kind of ["packet", "hello"] as const) {
    for (const principals of [1, 600]) {
      const { pass, drain, numbers } = setUp();
      pass(many(PASS_DATAGRAMS, "member"));
      const count = SHARES[kind].waitingMax;
      pass(many(count + 1, kind), (index) => ({
        host: index < count ? `${index % principals}` : "admin",
        port: 1,
      }));
      drain();
      t.ok(numbers().includes(PASS_DATAGRAMS + count), `${kind}s of ${principals}`);
    }
  }
});
