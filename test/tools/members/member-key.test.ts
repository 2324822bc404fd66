import t from "tap";
import { failure, KvdError } from "../../../src/core/base/errors.ts";
import type { MembersView } from "../../../src/core/wire/member-messages.ts";
import { changeMemberKey } from "../../../src/tools/members/change.ts";

t.test("a root whose own key has just been replaced asks again", async (t) => {
  const view = { membership: { epoch: 2, members: [] } } as unknown as MembersView;
  let requests = 0;
  const operator = {
    members: async () => view,
    async changeMembers() {
      if (++requests === 1) throw new KvdError(failure("forbidden", "unknown", "the key was rotated"));
      return view;
    },
  };
  t.equal(await changeMemberKey(operator, "n3", new Uint8Array(32)), view);
  t.equal(requests, 2);
});
