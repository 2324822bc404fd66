import t from "tap";
import { Account } from "../../../src/core/admission/account.ts";
import {
  GatewayMemory,
  REQUEST_BYTES_MAX,
  RESPONSE_BYTES_MAX,
  SENDER_PART,
  SHARED_BYTES_MAX,
} from "../../../src/core/admission/gateway-memory.ts";

const MIB = 2 ** 20;
const LARGE = 2 * MIB;

function setUp() {
  const memory = new GatewayMemory();
  const open = (sender = "a", copies = 1) => new Account(memory, { sender, copies });
  /** Opens accounts of this size until one has no room. */
  const fill = (sender = "a", bytes = LARGE): Account[] => {
    const accounts: Account[] = [];
    for (let account = open(sender); account.answers.take(bytes); account = open(sender))
      accounts.push(account);
    return accounts;
  };
  /** A response that takes pages until it has this size, or finds no room. */
  const list = (mib: number): Account => {
    const account = open();
    while (account.heldBytes < mib * MIB && account.answers.take(4 * MIB));
    return account;
  };
  return { memory, open, fill, list };
}

t.test("one sender cannot hold all memory, and smaller responses pass when all is held", async (t) => {
  const { memory, open, fill } = setUp();
  const share = Math.ceil((SENDER_PART * RESPONSE_BYTES_MAX) / LARGE);
  t.equal(fill().length, share);
  t.equal(fill("b").length, RESPONSE_BYTES_MAX / LARGE - share);
  t.ok(fill("a", 400_000).length > 50);
  t.ok(fill("a", 60_000).length > 400);
  t.ok(memory.heldBytes < 2 * RESPONSE_BYTES_MAX, "they have limits too");
  t.ok(open().answers.take(200), "a renewal still passes");
});

t.test("freed memory goes to the sender that holds the least, and then in order of arrival", async (t) => {
  const { memory, open, fill } = setUp();
  const [others, held] = [fill("b"), fill()];
  const served: string[] = [];
  const [first] = ["a0", "a1", "a2", "c0"].map((name) => {
    const reserved = open(name[0]).reserve();
    reserved.wait(LARGE, () => served.push(name));
    return reserved;
  });
  first?.[Symbol.dispose]();
  t.same(served, []);
  for (const account of others.slice(0, 3)) account.close();
  t.same(served, ["c0", "a1", "a2"]);
  for (const account of [...others, ...held]) account.close();
  t.equal(memory.heldBytes, 3 * LARGE);
});

t.test("responses of many pages all complete, within the shared limit", async (t) => {
  const { memory, open } = setUp();
  let [peakBytes, completed] = [0, 0];
  const steps: (() => void)[] = [];
  const read = (account: Account, pagesLeft: number): void => {
    peakBytes = Math.max(peakBytes, memory.heldBytes);
    if (pagesLeft > 0) account.reserve().wait(4 * MIB, () => steps.push(() => read(account, pagesLeft - 1)));
    else {
      completed++;
      account.close();
    }
  };
  for (let count = 0; count < 100; count++) read(open(), 64);
  for (const step of steps) step();
  t.same([completed, memory.heldBytes], [100, 0]);
  t.ok(peakBytes <= SHARED_BYTES_MAX);
});

t.test("a list that is being sent keeps no other from growing, and frees what it has sent", async (t) => {
  const { memory, list } = setUp();
  const send = (account: Account, mib: number) => {
    account.setUnsent(mib * MIB);
    account.answers[Symbol.dispose]();
  };
  const slow = list(200);
  send(slow, 200);
  const second = list(256);
  t.equal(memory.heldBytes, SHARED_BYTES_MAX, "the second list stops at the shared limit");
  let hasGrown = false;
  second.reserve().wait(4 * MIB, () => {
    hasGrown = true;
  });
  t.same([hasGrown, slow.isWanted], [false, true]);
  send(slow, 196);
  t.ok(hasGrown);
  send(slow, 0.05);
  t.equal(memory.small.usedBytes, 0, "its remains stay out of the pool for small responses");
});

t.test("streams, connections and requests are refused in that order", async (t) => {
  const { memory, open, list } = setUp();
  const admitted = () => (["stream", "connection", "request"] as const).filter((kind) => memory.admits(kind));
  const account = open();
  const fill = (kind: Parameters<Account["admit"]>[0]) => {
    while (account.admit(kind, MIB));
    return admitted();
  };
  t.same(fill("stream"), ["connection", "request"]);
  t.ok(open().answers.take(LARGE), "a large value can still be read");
  t.ok(open().receive(LARGE), "and written");
  t.ok(list(100).heldBytes < 40 * MIB, "but a long list has no room");
  t.same([fill("connection"), fill("request")], [["request"], []]);
  account.close();
  t.same([memory.clientBytes, admitted().length], [0, 3]);
});

t.test("responses that overdraw the limit lock out no client", async (t) => {
  const { memory, open } = setUp();
  open().answers.charge(2 * SHARED_BYTES_MAX);
  t.ok(memory.admits("stream"));
});

t.test("lists that take all their room leave some for new streams", async (t) => {
  const { memory, list } = setUp();
  memory.count(100 * MIB);
  list(1_000);
  t.ok(memory.heldBytes >= SHARED_BYTES_MAX - 100 * MIB);
  t.ok(memory.admits("stream"));
});

t.test("answers that have waited stay within the limit of their pool", async (t) => {
  const { memory, open, fill } = setUp();
  const holders = fill("a", 800_000);
  const fullBytes = memory.heldBytes;
  const repeats: (() => void)[] = [];
  for (let count = 0; count < 1_000; count++) {
    const account = open();
    const reserved = account.reserve();
    reserved.wait(800_000, () => repeats.push(() => account.answers.take(800_000, reserved)));
  }
  holders[0]?.close();
  for (const repeat of repeats) repeat();
  t.same([repeats.length, memory.heldBytes], [1, fullBytes]);
});

t.test("memory is wanted only from the accounts that keep a request waiting", async (t) => {
  const { open, fill } = setUp();
  const [[holder], other, small, idle] = [fill(), open("b"), open(), open()];
  other.answers.take(LARGE);
  small.answers.take(10_000);
  t.equal(holder?.isWanted, false);
  open().answers.wait(LARGE, () => undefined);
  t.same([holder?.isWanted, other.isWanted, small.isWanted, idle.isWanted], [true, false, false, false]);
});

t.test("a pipelined response takes much memory only at its turn", async (t) => {
  const account = setUp().open();
  account.stayBehind();
  t.ok(account.answers.take(10_000));
  account.answers.wait(MIB, () => undefined);
  t.equal(account.heldBytes, 10_000);
  account.comeForward();
  t.equal(account.heldBytes, 10_000 + MIB);
});

t.test("a reservation ends with its scope, and a stream's counts only its last page", async (t) => {
  const account = setUp().open("a", 4);
  account.answers.take(1_000);
  {
    using pages = account.reserve("last");
    for (let page = 0; page < 1000; page++) {
      pages.onRequest();
      pages.take(MIB);
    }
    t.equal(account.heldBytes, 4 * (MIB + 1_000));
  }
  t.equal(account.heldBytes, 4_000);
});

t.test("request bodies have their own pool", async (t) => {
  const { open } = setUp();
  const [first, second] = [open(), open()];
  t.ok(first.receive(SENDER_PART * REQUEST_BYTES_MAX));
  t.same(
    [second.receive(MIB), second.receive(100), second.answers.take(MIB), first.isWanted],
    [false, true, true, true],
  );
  first.close();
  t.ok(second.receive(MIB));
});
