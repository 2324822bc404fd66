import t from "tap";
import { BALLOT_ZERO, type GroupId, nodeId, ROOT_GROUP, slot } from "../../../../src/core/base/ids.ts";
import type { Effects, Envelope, Write } from "../../../../src/core/paxos/effects.ts";
import { CommitQueue, logWrites } from "../../../../src/node/runtime/base/commit-queue.ts";
import type { LogWrite, PeerRecord } from "../../../../src/node/storage/storage.ts";

const NONE: Effects = {
  writes: [],
  writeSequence: 0,
  urgent: false,
  messages: [],
  messagesAfterWrites: [],
  chosen: [],
  reads: [],
  proposed: undefined,
  notices: [],
};
const LEARNED: Write = { kind: "learned", watermark: slot(2), digest: 0 };
const PROMISED: Write = { kind: "promised", ballot: BALLOT_ZERO };
const SPEECH: Envelope = { to: nodeId(2), message: { kind: "fetch", from: slot(1) } };

function harness() {
  const commits: { writes: readonly LogWrite[]; done: () => void }[] = [];
  const events: string[] = [];
  let nowMs = 0;
  const commitQueue = new CommitQueue({ nowMs: () => nowMs });
  const queue = {
    /** Sends what need not wait, as a group does. */
    add: (group: GroupId, effects: Effects): void => {
      if (!commitQueue.add(group, effects)) events.push(`release ${effects.messagesAfterWrites.length}`);
    },
    addPeer: (peer: PeerRecord): void => commitQueue.addPeer(peer),
    /** Begins a commit, as a node does at the end of an iteration. */
    start: (): void => {
      const commit = commitQueue.begin();
      if (commit === undefined) return;
      const done = (): void => {
        commitQueue.end();
        for (const { writeSequence } of commit.groups.values()) events.push(`durable ${writeSequence}`);
        for (const { node } of commit.peers) events.push(`peer ${node}`);
        for (const { envelopes } of commit.messages) events.push(`release ${envelopes.length}`);
        queue.start();
      };
      commits.push({ writes: logWrites(commit), done });
    },
    get isWriting(): boolean {
      return commitQueue.isWriting;
    },
  };
  const advance = (ms: number): void => {
    nowMs += ms;
  };
  return { queue, commits, events, advance };
}

t.test("writes that arrive during a commit share the next one", async (t) => {
  const { queue, commits, events } = harness();
  queue.add(ROOT_GROUP, { ...NONE, writes: [PROMISED], writeSequence: 1, urgent: true });
  queue.start();
  queue.add(ROOT_GROUP, { ...NONE, writes: [PROMISED], writeSequence: 2, urgent: true });
  queue.add(ROOT_GROUP, { ...NONE, writes: [PROMISED], writeSequence: 3, urgent: true });
  queue.start();
  t.equal(commits.length, 1, "one at a time");
  commits[0]?.done();
  t.equal(commits.length, 2);
  t.strictSame(commits[1]?.writes, [{ kind: "group", group: ROOT_GROUP, writes: [PROMISED, PROMISED] }]);
  commits[1]?.done();
  t.strictSame(events, ["durable 1", "durable 3"]);
  t.equal(queue.isWriting, false);
});

t.test("a message leaves only after the writes that it stands behind", async (t) => {
  const { queue, commits, events } = harness();
  queue.add(ROOT_GROUP, {
    ...NONE,
    writes: [PROMISED],
    writeSequence: 1,
    urgent: true,
    messagesAfterWrites: [SPEECH],
  });
  queue.start();
  t.strictSame(events, []);
  commits[0]?.done();
  t.strictSame(events, ["durable 1", "release 1"]);
});

t.test("a message without a write of its own still waits for the writes before it", async (t) => {
  const { queue, commits, events } = harness();
  queue.add(ROOT_GROUP, { ...NONE, writes: [PROMISED], writeSequence: 1, urgent: true });
  queue.start();
  queue.add(ROOT_GROUP, { ...NONE, messagesAfterWrites: [SPEECH] });
  t.strictSame(events, [], "the promise that it repeats is still being written");
  commits[0]?.done();
  t.strictSame(events, ["durable 1", "release 1"]);
  queue.add(ROOT_GROUP, { ...NONE, messagesAfterWrites: [SPEECH] });
  t.strictSame(events, ["durable 1", "release 1", "release 1"], "nothing is under way: at once");
});

// A node that was stopped with such a write left closed its storage under it, which ended as a broken
// invariant.
t.test("lazy writes join the next commit, or are committed after a while", async (t) => {
  const { queue, commits, advance } = harness();
  queue.add(ROOT_GROUP, { ...NONE, writes: [LEARNED], writeSequence: 1 });
  queue.start();
  t.equal(commits.length, 0);
  advance(101);
  queue.start();
  t.equal(commits.length, 1);
});

t.test("a member's identity is reported once it is on disk", async (t) => {
  const { queue, commits, events } = harness();
  queue.addPeer({ node: nodeId(3), incarnation: new Uint8Array(16), startCount: 1 });
  queue.start();
  t.strictSame(events, []);
  commits[0]?.done();
  t.strictSame(events, ["peer 3"]);
});
