import t from "tap";
import { refuseForeignHost, refuseHead } from "../../../../src/gateway/http-api/access/request-guards.ts";
import { simulatedGateway } from "../simulated-gateway.ts";

const head = (httpVersion: string, ...rawHeaders: string[]) => ({ httpVersion, rawHeaders });
const naming = (host: string | undefined, httpVersion = "1.1") => ({
  httpVersion,
  headers: host === undefined ? {} : { host },
});

t.test("a request is of HTTP/1, and names its host once", async (t) => {
  for (const good of [head("1.1", "Host", "a"), head("1.0"), head("1.1", "X", "host", "hOST", "")])
    t.doesNotThrow(() => refuseHead(good));
  t.throws(() => refuseHead(head("0.9")), { status: 400, message: /is not supported; use HTTP\/1\.1/ });
  t.throws(() => refuseHead(head("1.1")), { status: 400, message: /Host header is missing/ });
  for (const version of ["1.0", "1.1"])
    t.throws(() => refuseHead(head(version, "Host", "a", "host", "a")), {
      message: /must not be specified more than once/,
    });
  for (const name of ["Idempotency-Key", "Kvd-Fence"])
    t.throws(() => refuseHead(head("1.1", "Host", "a", name, "k", "x", "y", name.toLowerCase(), "k")), {
      status: 400,
      message: `the header ${name} must not be specified more than once`,
    });
});

t.test("a page whose name resolves to loopback reads and changes nothing", async (t) => {
  const { ask, world } = simulatedGateway(t);
  const headers = {
    host: "evil.example",
    origin: "http://evil.example",
    "sec-fetch-site": "same-origin",
  };
  for (const line of ["POST /kv/set?key=a&value=1", "GET /kv/keys", "GET /livez", "GET /docs/", "GET /x"])
    t.match(
      await ask(line, { headers }),
      {
        status: 403,
        json: { code: "forbidden", detail: /the Host evil\.example is not served: .*localhost/ },
      },
      line,
    );
  t.equal(world.revision, 0);
});

t.test("names and addresses of loopback and of the listener are served, at any port", async (t) => {
  const good = [
    "localhost",
    "LOCALHOST:7480",
    "127.0.0.1:1",
    "127.1.2.3",
    "[::1]",
    "[::1]:7480",
    "kv.example:1",
  ];
  for (const host of good) t.doesNotThrow(() => refuseForeignHost(naming(host), "kv.example"), host);
  t.doesNotThrow(() => refuseForeignHost(naming("[fd00::1]:1"), "fd00::1"));
  for (const host of [
    "",
    "evil.example:7480",
    "localhost.evil.example",
    "127.0.0.1.evil.example",
    "evil.example:127.0.0.1",
    "[::1].evil.example",
    "user@localhost",
    "127.0.0.x",
    "10.0.0.1",
  ])
    t.throws(() => refuseForeignHost(naming(host), "127.0.0.1"), {
      status: 403,
      message: `the Host ${host} is not`,
    });
});

t.test("a proxy's own Host is served, but not that of a site which it passes on", async (t) => {
  for (const host of [undefined, "kvd"])
    t.doesNotThrow(() => refuseForeignHost(naming(host, "1.0"), "127.0.0.1"));
  for (const request of [naming("evil.example", "1.0"), naming("kvd")])
    t.throws(() => refuseForeignHost(request, "127.0.0.1"), { status: 403, message: /is not served/ });
});

t.test("where a token is needed any name will do", async (t) => {
  t.doesNotThrow(() => refuseForeignHost(naming("kv.example"), undefined));
});
