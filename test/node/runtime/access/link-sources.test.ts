import t from "tap";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { LinkSources } from "../../../../src/node/runtime/access/link-sources.ts";

t.test("a process on a member's host may name the source of a request, but no relayed client", async (t) => {
  const rights = { of: () => undefined, isMember: () => false };
  const sources = new LinkSources({
    rights,
    roster: { members: [] },
    keyring: undefined,
    isSameHost: () => true,
  });
  const [direct, relayed] = [1 as LinkId, 2 as LinkId];
  sources.onUp(direct, { host: "127.0.0.1", port: 1 });
  sources.onUp(relayed, { host: "127.0.0.1", port: 2, client: "127.0.0.9" });
  t.same([sources.of(direct, "10.0.0.1"), sources.of(relayed, "10.0.0.1")], ["10.0.0.1", "127.0.0.9"]);
});
