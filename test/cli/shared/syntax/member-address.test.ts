import t from "tap";
import {
  memberAddress,
  typedAddress,
  unreachableReason,
} from "../../../../src/cli/shared/syntax/member-address.ts";
import { parseEndpoint } from "../../../../src/core/base/text/endpoint-text.ts";

const reasonOf = (...endpoints: readonly string[]): string | undefined =>
  unreachableReason(
    endpoints.map((endpoint, index) => ({
      name: `n${index + 1}`,
      address: parseEndpoint(endpoint) ?? { host: "", port: 0 },
    })),
  );

t.test("members that cannot reach each other by their addresses are found", async (t) => {
  t.equal(reasonOf("127.0.0.1:1", "127.0.0.2:2"), undefined);
  t.equal(reasonOf("[::1]:1", "[::1]:2"), undefined);
  t.equal(reasonOf("10.0.0.1", "[fd00::1]", "db3.example"), undefined, "a machine may have both families");
  t.match(reasonOf("0.0.0.0", "10.0.0.2"), /cannot reach n1 at 0\.0\.0\.0:7400: specify its host name/);
  t.match(
    reasonOf("127.0.0.1:1", "[::1]:2"),
    /^n1 at 127\.0\.0\.1:1 and n2 at \[::1\]:2 cannot reach each other/,
  );
  t.match(
    reasonOf("db1.example", "127.0.0.1"),
    /^n1 at db1\.example:7400 cannot reach n2 at 127\.0\.0\.1:7400/,
  );
});

t.test("an IPv6 address without brackets is refused with the form that it needs", async (t) => {
  t.same(typedAddress("[::1]:7401"), { host: "::1", port: 7401 });
  t.throws(() => typedAddress("::1"), /'::1' is not HOST:PORT: .*brackets, as in \[::1\]:7400/);
  t.throws(() => typedAddress("db1:x"), /'db1:x' is not HOST:PORT$/);
});

t.test("an encrypted cluster keeps a name that this machine resolves to loopback", async (t) => {
  // Not an IP address to Node, but the resolver answers it without a name server.
  const address = { host: "127.1", port: 7400 };
  t.same(await memberAddress(address, true), address);
  t.same(await memberAddress(address), { host: "127.0.0.1", port: 7400 });
});
