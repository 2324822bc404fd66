import { once } from "node:events";
import { type AddressInfo, connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import t from "tap";
import { Intake, PASS_COST, WORK_COSTS } from "../../../src/core/admission/intake.ts";
import { boundedServer } from "../../../src/gateway/http-api/server.ts";
import { TEST_CERT, TEST_KEY } from "../../framework/certificates/certificate.ts";
import { threeNodes } from "../../framework/simulation/fake-nodes.ts";

const PASS_HANDSHAKES = PASS_COST / WORK_COSTS.handshake;

t.test("a pass begins only a few TLS handshakes, and a silent connection costs nothing", async (t) => {
  const { world } = threeNodes();
  const tls = { cert: TEST_CERT, key: TEST_KEY };
  const server = boundedServer(
    () => {},
    { connectionsMax: 99, tls },
    { timers: world, intake: new Intake(world) },
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { address: host, port } = server.address() as AddressInfo;
  const accepted: Socket[] = [];
  let secured = 0;
  server.on("connection", (socket: Socket) => accepted.push(socket)).on("secureConnection", () => secured++);
  const silent = Array.from({ length: PASS_HANDSHAKES }, () => connect({ host, port }));
  const clients = Array.from({ length: 10 }, () => connectTls({ host, port, ca: TEST_CERT }));
  t.teardown(() => {
    for (const socket of [...silent, ...clients, ...accepted]) socket.destroy();
    server.close();
  });
  const unread = () => accepted.filter((socket) => socket.readableLength > 0).length;
  while (secured < PASS_HANDSHAKES || secured + unread() < clients.length) await new Promise(setImmediate);
  t.equal(secured, PASS_HANDSHAKES);
  await world.run(1);
  while (secured < clients.length) await once(server, "secureConnection");
  await world.run(60_000);
  t.equal(
    accepted.filter((socket) => socket.destroyed).length,
    silent.length,
    "only the silent ones are closed",
  );
});
