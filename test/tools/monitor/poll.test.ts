import t from "tap";
import type { Client } from "../../../src/client/client.ts";
import type { NodeStatus } from "../../../src/core/wire/status-messages.ts";
import type { PolledMember } from "../../../src/tools/monitor/poll.ts";
import { leaderOf, outageOf, pollMembers, votersOf } from "../../../src/tools/monitor/poll.ts";

type Answer = Partial<NodeStatus> | undefined;

const LEADER: Answer = { role: "leader", serving: true, ballot: "3.1" };
const FOLLOWER: Answer = { role: "follower", serving: false, ballot: "3.1" };
const PREPARING: Answer = { role: "leader", serving: false, ballot: "4.2" };

/** Members n1, n2 and so on that answered so. */
function members(...answers: readonly Answer[]): readonly PolledMember[] {
  const defaults: Answer = { chosen: 9 as NodeStatus["chosen"], alarms: [], peers: [] };
  const voters = answers.map((_, at) => `n${at + 1}`);
  return answers.map((answer, index) => ({
    name: `n${index + 1}`,
    address: { host: "127.0.0.1", port: 7400 + index },
    endpoint: `127.0.0.1:${7400 + index}`,
    status: answer && ({ ...defaults, voters, ...answer } as NodeStatus),
  }));
}

t.test("a cluster serves when a leader does and a majority answers", async (t) => {
  t.equal(outageOf(members(LEADER)), undefined);
  t.equal(outageOf(members(LEADER, FOLLOWER, undefined)), undefined);
  t.equal(outageOf(members(undefined, undefined, FOLLOWER, LEADER, FOLLOWER)), undefined);
});

t.test("a leader that cannot be confirmed by a majority does not serve", async (t) => {
  t.match(outageOf(members(LEADER, undefined, undefined)), /^no majority: 1 of 3 .* 2 are needed$/);
  t.match(outageOf(members(LEADER, undefined)), /^no majority: 1 of 2 .* 2 are needed$/);
  t.match(outageOf(members(LEADER, FOLLOWER, undefined, undefined)), /^no majority: 2 of 4 .* 3 are/);
});

t.test("non-voters do not affect the quorum", async (t) => {
  const alone: Answer = { ...LEADER, voters: ["n1"] };
  t.equal(outageOf(members(alone, undefined)), undefined);
  t.match(outageOf(members(undefined, { ...FOLLOWER, voters: ["n1"] })), /and 1 is needed$/);
  const two: Answer = { ...FOLLOWER, voters: ["n1", "n2"] };
  t.match(
    outageOf(members(two, undefined, two, two)),
    /^no majority: 1 of 2 voters answer, and 2 are needed$/,
  );
  const older: Answer = { ...FOLLOWER, chosen: 3 as NodeStatus["chosen"] };
  t.equal(votersOf(members(alone, older)).length, 1, "the best-informed node is used");
});

t.test("a new cluster needs all of its voters once, and says so", async (t) => {
  const measuring = (bootstrapped: number): Answer =>
    ({
      ...FOLLOWER,
      measures: { figures: new Map([["founded", bootstrapped]]), settings: new Map() },
    }) as unknown as Answer;
  t.match(
    outageOf(members(measuring(0), measuring(0), undefined)),
    /^the cluster is not bootstrapped yet: 2 of 3/,
  );
  t.match(outageOf(members(measuring(0), measuring(1), undefined)), /^no leader/, "one knows that it is");
});

t.test("a majority without a serving leader does not serve", async (t) => {
  t.match(outageOf(members(FOLLOWER, FOLLOWER, undefined)), /^no leader: 2 of 3 voters answer/);
  t.match(outageOf(members(PREPARING, FOLLOWER, FOLLOWER)), /^no leader: 3 of 3 voters answer/);
});

t.test("if two nodes claim to lead, the higher ballot wins", async (t) => {
  const later: Answer = { role: "leader", serving: true, ballot: "10.2" };
  t.equal(leaderOf(members(LEADER, later, FOLLOWER))?.name, "n2");
});

t.test("a leader that does not serve is asked once more before that counts as an outage", async (t) => {
  const outageAfter = async (...answers: Answer[]) => {
    const client = {
      members: [{ name: "n1", host: "127.0.0.1", port: 7400 }],
      contacts: [],
      ping: async () => undefined,
      status: async () => ({ ...members(answers.shift())[0]?.status, name: "n1" }),
    };
    return outageOf(await pollMembers(client as unknown as Client, 1_000));
  };
  t.equal(await outageAfter(PREPARING, LEADER), undefined);
  t.match(await outageAfter(PREPARING, PREPARING, LEADER), /^no leader/);
});
