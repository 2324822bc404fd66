import t from "tap";
import { httpConfig, httpConflict, httpOf } from "../../../src/node/settings/http-config.ts";

const loopback = { "http.listen": "127.0.0.1:7480", "http.auth": "off" } as const;
const everywhere = { "http.listen": "0.0.0.0:7480", "http.auth": "token" } as const;
const files = { "http.tls.cert": "c.pem", "http.tls.key": "k.pem" };

t.test("off loopback a token is needed, and for a token TLS", async (t) => {
  t.equal(httpConflict({ ...loopback, "http.auth": "token" }), undefined, "what never leaves the machine");
  t.equal(httpConflict(loopback), undefined);
  t.equal(httpConflict({ ...loopback, ...files }), undefined);
  t.equal(httpConflict({ ...everywhere, ...files }), undefined);
  t.match(httpConflict({ ...everywhere, "http.auth": "off", ...files }), {
    key: "http.listen",
    rule: /every client has full access; for other addresses set http\.auth: token/,
  });
  t.match(httpConflict(everywhere), {
    key: "http.auth",
    rule: /tokens must not be sent to another host over plain HTTP/,
  });
  t.match(httpConflict({ "http.listen": "0.0.0.0:7480" }), { key: "http.listen" });
});

t.test("a certificate and its key go together", async (t) => {
  t.match(httpConflict({ ...loopback, "http.tls.cert": "c.pem" }), { key: "http.tls.key" });
  t.match(httpConflict({ ...loopback, "http.tls.key": "k.pem" }), { key: "http.tls.cert" });
});

t.test("a disabled listener conflicts with nothing", async (t) => {
  t.equal(httpConflict({ "http.listen": "off", "http.auth": "token" }), undefined);
  t.equal(httpConfig({ "http.listen": "off", "http.auth": "off" }), undefined);
  t.same(httpConfig({ ...everywhere, ...files }), {
    listen: { host: "0.0.0.0", port: 7480 },
    auth: "token",
    tls: { cert: "c.pem", key: "k.pem" },
  });
});

t.test("an encrypted node asks for a token unless the settings say otherwise", async (t) => {
  const unset = httpConfig({ "http.listen": "127.0.0.1:7480" });
  t.match([httpOf(unset, true), httpOf(unset, false)], [{ auth: "token" }, { auth: "off" }]);
  t.match(httpOf(httpConfig(loopback), true), { auth: "off" });
  t.equal(httpOf(undefined, true), undefined);
});

t.test("the node's certificate serves beyond loopback only, and http.tls goes before it", async (t) => {
  const shared = { cert: "tls.pem", key: "tls.pem", ca: "tls.pem" };
  t.equal(httpConflict(everywhere, true), undefined);
  t.same(httpOf(httpConfig(everywhere), true, shared)?.tls, shared);
  t.equal(httpOf(httpConfig(loopback), true, shared)?.tls, undefined);
  const own = httpOf(httpConfig({ ...everywhere, ...files }), true, shared);
  t.same(own?.tls, { cert: "c.pem", key: "k.pem", ca: "tls.pem" });
  t.throws(() => httpOf(httpConfig(everywhere), true), { reason: "usage", message: /kvadm cert renew/ });
});
