import t from "tap";
import { failure } from "../../../../src/core/base/errors.ts";
import { slot } from "../../../../src/core/base/ids.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { Replies } from "../../../../src/node/runtime/replies/replies.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";

t.test("a refusal for want of rights is logged, unless the client has gone", async (t) => {
  const [up, gone] = [1, 2] as [LinkId, LinkId];
  const logged: string[] = [];
  const replies = new Replies(
    fakeContext({
      name: "n1",
      transport: { sendMessage: (link) => link === up },
      refusals: { add: (reason) => void logged.push(reason) },
    }),
    { applied: slot(1), revision: 0, leader: undefined },
  );
  replies.refuse({ link: gone, id: 1 }, failure("forbidden", "not_applied", "gone"));
  replies.refuse({ link: up, id: 1 }, failure("forbidden", "not_applied", "up"));
  t.same(logged, ["up"]);
});
