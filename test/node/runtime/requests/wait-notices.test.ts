import t from "tap";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { WaitNotices } from "../../../../src/node/runtime/requests/wait-notices.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";

const [CLIENT, OTHER, MEMBER] = [1, 2, 3] as [LinkId, LinkId, LinkId];

function setUp() {
  const clock = { ms: 0, nowMs: () => clock.ms };
  const sent: unknown[] = [];
  const context = fakeContext({ clock, rights: { isMember: (link: LinkId) => link === MEMBER } });
  const notices = new WaitNotices(context, {
    replies: { notify: (link, body) => sent.push([link, body.kind === "pong" && body.waitMs]) },
  });
  return { clock, notices, sent };
}

t.test("a short wait is not announced, and a member is told of none", async (t) => {
  const { notices, sent } = setUp();
  notices.onWait(CLIENT, 99);
  notices.onWait(MEMBER, 500);
  t.same(sent, []);
});

t.test("a link gets one notice in a second, unless the wait has grown by half", async (t) => {
  const { clock, notices, sent } = setUp();
  for (const waitMs of [100.2, 150, 151, 100]) notices.onWait(CLIENT, waitMs);
  notices.onWait(OTHER, 150);
  clock.ms = 1000;
  notices.onWait(CLIENT, 120);
  t.same(sent, [
    [CLIENT, 100],
    [CLIENT, 151],
    [OTHER, 150],
    [CLIENT, 120],
  ]);
});
