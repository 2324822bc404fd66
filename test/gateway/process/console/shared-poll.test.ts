import t from "tap";
import type { Client } from "../../../../src/client/client.ts";
import { SharedPoll } from "../../../../src/gateway/process/console/shared-poll.ts";
import { threeNodes } from "../../../framework/simulation/fake-nodes.ts";

t.test("viewers share one poll, and no client outlives its use", async (t) => {
  const { world } = threeNodes();
  const clients: Client[] = [];
  const tokens: (string | undefined)[] = [];
  const open = async (token: string | undefined) => {
    tokens.push(token);
    clients.push(world.client());
    return clients.at(-1)!;
  };
  const poll = new SharedPoll({ open, clock: world, timers: world });
  const lookLater = async (token: string) => {
    await world.run(500);
    return world.resolve(poll.latest(token));
  };
  const [first, second] = await world.resolve(Promise.all([poll.latest("ada"), poll.latest("bob")]));
  t.equal(first, second);
  t.equal(first.later.length, 3);
  const next = await lookLater("ada");
  t.not(next.later, first.later);
  t.equal(next.earlier, first.later);
  t.strictSame(tokens, ["ada"]);
  await lookLater("bob");
  t.strictSame(tokens, ["ada", "bob"], "nobody asks with another's token");
  for (const untilMs = world.nowMs() + 12_000; world.nowMs() < untilMs;) await lookLater("bob");
  t.strictSame(tokens, ["ada", "bob", "bob"], "a new client learns of new members");
  await world.run(4_000);
  for (const client of clients) await t.rejects(world.resolve(client.ping()), /closed/);
});
