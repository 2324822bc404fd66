// HTTPS on a real port, with a clock that the test sets.
import type { IncomingMessage } from "node:http";
import { Agent, get } from "node:https";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import t, { type Test } from "tap";
import { Intake } from "../../../../src/core/admission/intake.ts";
import type { Principal } from "../../../../src/gateway/http-api/access/access.ts";
import { Authenticator } from "../../../../src/gateway/http-api/access/authenticator.ts";
import { HttpServer } from "../../../../src/gateway/http-api/http-server.ts";
import { Revocations } from "../../../../src/system/certificates/revocations.ts";
import { SystemTimers } from "../../../../src/system/io/system-timers.ts";
import { Issuer } from "../../../framework/certificates/issuer.ts";
import { DAY_MS, type Issued, issue, revocationList } from "../../../framework/certificates/site.ts";
import { isInstalled } from "../../../framework/processes/processes.ts";
import { threeNodes } from "../../../framework/simulation/fake-nodes.ts";
import { until } from "../../../framework/until.ts";

const root = issue("authority", "root");
const ours = issue("authority", "for kvd", root);
const sibling = issue("authority", "for the VPN", root);
const { pem } = issue("server", "n1", ours);
/** The request lacks its key, so an accepted one is answered without a node. */
const ACCEPTED = /^400 /;

async function serve(t: Test, ca: string, more = {}) {
  const { world } = threeNodes();
  const client = world.client({ endpoints: [world.nodes[0]!.address] });
  const clock = { days: 0, nowMs: () => 0, wallMs: (): number => Date.now() + clock.days * DAY_MS };
  const stored = { role: "admin", prefix: Buffer.of(), verifier: Buffer.of(1), former: undefined } as const;
  let sweep = (): void => {};
  const authenticator = new Authenticator({
    table: () => ({ ageMs: 0, timeMs: 0, get: (id) => (id === "app" ? stored : undefined) }),
    confirm: async () => {},
    timers: Object.assign(Object.create(world), {
      every(_ms: number, action: () => void) {
        sweep = action;
        return { cancel() {} };
      },
    }),
  });
  const accepted: Principal[] = [];
  const refused: string[] = [];
  const address = { host: "127.0.0.1", port: 0 };
  const gateway = new HttpServer(
    {
      version: "0",
      node: "n1",
      address,
      connectionsMax: 99,
      tls: { cert: pem, key: pem, ca, ...more },
      openHost: undefined,
    },
    {
      client,
      clock,
      timers: new SystemTimers(),
      random: world,
      intake: new Intake(new SystemTimers()),
      readAsset: async (path) => Buffer.from(path),
      processMetrics: async () => [],
      crypto: world.crypto,
      onRefused: (host, reason) => refused.push(`${host} ${reason}`),
      onFault: (error) => t.error(error),
      async authenticate(credentials) {
        const verdict = await authenticator.authenticate(credentials);
        if (verdict.kind === "accepted") accepted.push(verdict.principal);
        return verdict;
      },
    },
  );
  const { port } = await gateway.listen(address);
  t.teardown(async () => {
    client.close();
    gateway.app.server.closeAllConnections();
    await gateway.close();
  });
  /** Without `keepAlive`, each request opens a connection and tries to resume the last session. */
  function caller(own: Pick<Issued, "pem">, keepAlive = true): () => Promise<string> {
    const agent = new Agent({ ca: root.chain, cert: own.pem, key: own.pem, keepAlive });
    return async () => {
      const response = await new Promise<IncomingMessage>((resolve, reject) =>
        get({ ...address, port, path: "/kv/get", agent }, resolve).on("error", reject),
      );
      return `${response.statusCode} ${await text(response)}`;
    };
  }
  return { gateway, clock, caller, accepted, refused, port, sweep: () => sweep() };
}

t.test("an intermediate CA accepts only its own clients, with or without its root", async (t) => {
  for (const ca of [`${ours.certificate}`, ours.chain, pem]) {
    const { caller } = await serve(t, ca);
    t.match(await caller(issue("client", "app", ours))(), ACCEPTED);
    for (const issuer of [sibling, root, undefined])
      t.match(await caller(issue("client", "app", issuer))(), /^401 .*CN=\\"app/);
    t.match(await caller(issue("client", "db1.example.org", ours))(), /^401 .*db1\.example\.org.*unknown/);
  }
});

t.test(
  "of two common names, the last counts",
  { skip: !isInstalled("openssl") && "needs openssl" },
  async (t) => {
    const issuer = new Issuer(t.testdir());
    await issuer.begin();
    const [last, first] = [await issuer.issue("a", "zoe/CN=app"), await issuer.issue("b", "app/CN=zoe")];
    const { caller } = await serve(t, `${last.ca}`);
    t.match(await caller({ pem: `${last.cert}` })(), ACCEPTED);
    t.match(await caller({ pem: `${first.cert}` })(), /^401 .*CN=\\"zoe\\"/);
  },
);

t.test("a client that only trustsRoots would accept is told of that setting", async (t) => {
  const { caller } = await serve(t, ours.chain);
  for (const issuer of [sibling, root])
    t.match(await caller(issue("client", "app", issuer))(), /tls\.trust_roots/);
  for (const own of [issue("server", "app", ours), issue("client", "app", undefined)])
    t.notMatch(await caller(own)(), /trust_roots/);
});

t.test("with trustsRoots, the root above an intermediate accepts its clients too", async (t) => {
  const { caller } = await serve(t, ours.chain, { trustsRoots: true });
  for (const issuer of [ours, root]) t.match(await caller(issue("client", "app", issuer))(), ACCEPTED);
  t.match(await caller(issue("client", "app", undefined))(), /^401/);
});

t.test("requests and streams end when any certificate of the chain expires", async (t) => {
  const brief = issue("authority", "brief", root, 1);
  const belowBrief = issue("authority", "below", brief);
  for (const [ca, own] of [
    [ours.chain, issue("client", "app", ours, 1)],
    [brief.chain, issue("client", "app", brief)],
    [root.chain, issue("client", "app", brief)],
    [belowBrief.chain, issue("client", "app", belowBrief)],
  ] as const) {
    const { caller, clock, accepted, sweep } = await serve(t, ca);
    const callers = [caller(own), caller(own, false)];
    for (const ask of [...callers, ...callers]) t.match(await ask(), ACCEPTED);
    let ends = 0;
    accepted[0]?.whenRevoked(() => ends++, new AbortController().signal);
    sweep();
    t.equal(ends, 0);
    clock.days = 2;
    sweep();
    t.equal(ends, 1);
    for (const ask of callers) t.match(await ask(), /^401 .*EXPIRED/);
  }
});

t.test("removing a CA closes its clients' connections, but not those of another CA", async (t) => {
  const { caller, gateway } = await serve(t, `${sibling.certificate}${ours.chain}`);
  const [stays, goes] = [caller(issue("client", "app", ours)), caller(issue("client", "app", sibling))];
  for (const ask of [stays, goes]) t.match(await ask(), ACCEPTED);
  gateway.renewTls({ cert: pem, key: pem, ca: ours.chain });
  t.match(await stays(), ACCEPTED);
  t.match(await goes(), /^401 .*no longer trusted/);
  t.match(await goes(), /^401 /);
});

t.test("a revoked certificate loses its open connections, and opens no new one", async (t) => {
  const { caller, gateway } = await serve(t, root.chain);
  const [lost, kept] = [issue("client", "app", ours), issue("client", "app", ours)];
  const callers = [caller(lost), caller(issue("client", "app", sibling)), caller(kept)] as const;
  for (const ask of callers) t.match(await ask(), ACCEPTED);
  const revoked = new Revocations([revocationList(lost, 100), revocationList(sibling)]);
  gateway.renewTls({ cert: pem, key: pem, ca: root.chain, revoked });
  for (const ask of [callers[0], callers[0], callers[1]])
    t.match(await ask(), /^401 .*it is revoked in tls.crl/);
  t.match(await callers[2](), ACCEPTED);
});

t.test("a certificate or a truncated CRL is not accepted as a CRL", async (t) => {
  for (const der of [ours.certificate.raw, revocationList(ours).subarray(0, 90), Buffer.of()])
    t.throws(() => new Revocations([der]), RangeError);
});

t.test("with allowed hosts, a common name is not enough", async (t) => {
  const { caller, gateway } = await serve(t, ours.chain);
  gateway.renewTls({ cert: pem, key: pem, ca: ours.chain, allowedHosts: ["app", "127.0.0.1"] });
  t.match(await caller(issue("client", "app", ours))(), /^401 .*any of tls.allowed_hosts/);
});

t.test("a node certificate is no client certificate, even if a principal has the node's name", async (t) => {
  const { caller } = await serve(t, ours.chain);
  t.match(await caller(issue("server", "app", ours))(), /^401 .*INVALID_PURPOSE/);
});

t.test(
  "each TLS mistake is reported with the client's address, and a good client or a TCP probe is not",
  async (t) => {
    const { caller, refused, port } = await serve(t, ours.chain);
    const address = { host: "127.0.0.1", port };
    const next = () => until("a refusal", async () => refused.shift());
    connect(address).end().resume();
    t.match(await caller(issue("client", "app", ours))(), ACCEPTED);
    t.same(refused, []);
    await caller(issue("client", "app", sibling))();
    t.match(await next(), /^127.0.0.1 its certificate is not accepted: CN="app"/);
    connect(address)
      .on("error", () => {})
      .end("GET / HTTP/1.1\r\n\r\n")
      .resume();
    t.match(await next(), /^127.0.0.1 it does not use TLS/);
    connectTls(address).on("error", () => {});
    t.match(await next(), /^127.0.0.1 .*this node's certificate/);
    connectTls({ ...address, maxVersion: "TLSv1.2", ciphers: "AES128-SHA" }).on("error", () => {});
    t.match(await next(), /^127.0.0.1 the TLS handshake failed: no shared cipher/);
  },
);
