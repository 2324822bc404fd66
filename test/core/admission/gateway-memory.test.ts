import t from "tap";
import {
  Account,
  GatewayMemory,
  LONGEST_BYTES_MAX,
  REQUEST_BYTES_MAX,
  RESPONSE_BYTES_MAX,
  SENDER_PART,
} from "../../../src/core/admission/gateway-memory.ts";

const MIB = 2 ** 20;
const SHARE = (SENDER_PART * RESPONSE_BYTES_MAX) / MIB;

function setUp() {
  const memory = new GatewayMemory();
  const open = (sender = "a", copies = 1) => new Account(memory, { sender, copies });
  /** Opens accounts of 1 MiB until one has no room. */
  const fill = (sender = "a"): Account[] => {
    const accounts: Account[] = [];
    for (let account = open(sender); account.take(MIB); account = open(sender)) accounts.push(account);
    return accounts;
  };
  return { memory, open, fill };
}

t.test("one sender cannot hold all memory, and small responses pass when all is held", async (t) => {
  const { memory, open, fill } = setUp();
  t.equal(fill().length, SHARE);
  t.equal(fill("b").length, RESPONSE_BYTES_MAX / MIB - SHARE);
  t.ok(open().take(60_000));
  while (open().take(60_000));
  t.ok(memory.heldBytes < 1.5 * RESPONSE_BYTES_MAX, "small ones have a limit too");
  t.ok(open().take(200), "a renewal still passes");
});

t.test("freed memory goes to the sender that holds the least, and then in order of arrival", async (t) => {
  const { memory, open, fill } = setUp();
  const [others, held] = [fill("b"), fill()];
  const served: string[] = [];
  const [stop] = ["a0", "a1", "a2", "c0"].map((name) => open(name[0]).wait(MIB, () => served.push(name)));
  stop?.();
  t.same(served, []);
  for (const account of others.slice(0, 3)) account.close();
  t.same(served, ["c0", "a1", "a2"]);
  for (const account of [...others, ...held]) account.close();
  t.equal(memory.heldBytes, 3 * MIB);
});

t.test("responses of many pages all complete, within the pool and the longest one", async (t) => {
  const { memory, open } = setUp();
  let [peakBytes, completed] = [0, 0];
  const steps: (() => void)[] = [];
  const read = (account: Account, pagesLeft: number): void => {
    peakBytes = Math.max(peakBytes, memory.heldBytes);
    if (pagesLeft > 0) account.wait(4 * MIB, () => steps.push(() => read(account, pagesLeft - 1)));
    else {
      completed++;
      account.close();
    }
  };
  for (let count = 0; count < 100; count++) read(open(), 64);
  for (const step of steps) step();
  t.same([completed, memory.heldBytes], [100, 0]);
  t.ok(peakBytes <= RESPONSE_BYTES_MAX + LONGEST_BYTES_MAX);
});

t.test("memory is wanted only from the accounts that keep a request waiting", async (t) => {
  const { open, fill } = setUp();
  const [[holder], other, idle] = [fill(), open("b"), open()];
  other.take(MIB);
  t.equal(holder?.isWanted, false);
  open().wait(MIB, () => undefined);
  t.same([holder?.isWanted, other.isWanted, idle.isWanted], [true, false, false]);
});

t.test("a pipelined response takes much memory only at its turn", async (t) => {
  const account = setUp().open();
  account.stayBehind();
  t.ok(account.take(10_000));
  account.wait(MIB, () => undefined);
  t.equal(account.heldBytes, 10_000);
  account.comeForward();
  t.equal(account.heldBytes, 10_000 + MIB);
});

t.test("a stream counts only its last page, with the copies", async (t) => {
  const account = setUp().open("a", 4);
  account.isStream = true;
  for (let page = 0; page < 1000; page++) account.take(MIB);
  t.equal(account.heldBytes, 4 * MIB);
});

t.test("request bodies have their own pool", async (t) => {
  const { open } = setUp();
  const [first, second] = [open(), open()];
  t.ok(first.receive(SENDER_PART * REQUEST_BYTES_MAX));
  t.same(
    [second.receive(MIB), second.receive(100), second.take(MIB), first.isWanted],
    [false, true, true, true],
  );
  first.close();
  t.ok(second.receive(MIB));
});
