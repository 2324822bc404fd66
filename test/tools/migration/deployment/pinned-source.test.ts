import { once } from "node:events";
import { createSecureServer } from "node:http2";
import type { AddressInfo } from "node:net";
import t from "tap";
import { Authority } from "../../../../src/system/certificates/authority.ts";
import { certificatesIn } from "../../../../src/system/io/certificates.ts";
import { EtcdSource } from "../../../../src/tools/migration/import/source.ts";

t.test("without an authority, only the server with the pinned certificate gets the password", async (t) => {
  const authority = await Authority.create();
  const [own, other] = await Promise.all([authority.forNode("own", []), authority.forNode("other", [])]);
  let requests = 0;
  const server = createSecureServer({ cert: own, key: own }, (_, response) => {
    requests++;
    response.writeHead(200, { "grpc-status": 7, "grpc-message": "reached" }).end();
  });
  t.teardown(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const urls = [`https://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const ask = (pem: string) => {
    const access = {
      urls,
      tls: {},
      pinned: certificatesIn(pem)[0]?.raw,
      user: { name: "root", password: "secret" },
    };
    const source = new EtcdSource(access, {});
    return source.state().finally(() => source.close());
  };
  await t.rejects(ask(other), /its certificate does not match the configuration/);
  t.equal(requests, 0);
  await t.rejects(ask(own), /reached/);
});
