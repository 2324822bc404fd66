import t from "tap";
import { sharedHostsOf } from "../../../../src/cli/kvadm/secrets/shared-hosts.ts";
import type { Client } from "../../../../src/client/client.ts";
import type { Address } from "../../../../src/core/base/seams.ts";
import { Authority } from "../../../../src/system/certificates/authority.ts";

t.test("a name is shared if two members have it from the CA, or the only member does", async (t) => {
  const authority = await Authority.create();
  const further = [["lb.test", "alias.test"], ["lb.test"], []];
  const members = further.map((_, port) => ({ name: `n${port}`, address: { host: `n${port}.test`, port } }));
  const certificates = ({ host, port }: Address) => authority.forNode(host, [host, ...(further[port] ?? [])]);
  const client = { operator: { certificates } } as Client;
  t.same(await sharedHostsOf(client, members, authority.trusted), ["lb.test"]);
  t.same(await sharedHostsOf(client, members.slice(1, 2)), ["lb.test"]);
  t.same(await sharedHostsOf(client, members, (await Authority.create()).trusted), []);
});
