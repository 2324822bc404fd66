import t from "tap";
import type { Authenticate } from "../../../../src/gateway/http-api/access/access.ts";
import { HttpError } from "../../../../src/gateway/http-api/http/http-error.ts";
import { simulatedGateway } from "../simulated-gateway.ts";

const EVENTS = { accept: "text/event-stream" };
const RECONNECT = { ...EVENTS, "last-event-id": "7" };

for (const path of ["/v1/watch?key=a", "/v1/locks/a", "/v1/elections/a"]) {
  t.test(
    `an idle stream of ${path} has an ID, is never silent for long, and ends with a reset`,
    async (t) => {
      const { gateway, world } = simulatedGateway(t);
      const request = { url: path, headers: EVENTS, payloadAsStream: true };
      let text = "";
      const stream = (await world.resolve(gateway.app.inject(request).then((answer) => answer))).stream();
      const ended = new Promise((resolve) =>
        stream.on("data", (chunk) => (text += chunk)).on("end", resolve),
      );
      await world.run(100);
      t.match(text, /^event: \w+\nid: 0\n/);
      for (let round = 0; round < 3; round++) {
        text = "";
        await world.run(10_100);
        t.match(text, /^(?:: heartbeat|event: progress)\n/);
      }
      await world.resolve(Promise.all([gateway.close(), ended]));
      t.match(text, /event: reset\ndata: .*node is stopping.*"retryable":true.*\nretry: 1000\n\n$/);
    },
  );

  t.test(`only a reconnect to ${path} gets a reset instead of a 503`, async (t) => {
    const unconfirmed: Authenticate = async ({ headers }) => {
      if (headers.authorization === undefined) return { kind: "refused", status: 401, message: "no token" };
      throw new HttpError(503, "no_leader", "cannot verify tokens", { retryable: true });
    };
    const { ask } = simulatedGateway(t, unconfirmed);
    const get = (headers: object) =>
      ask(`GET ${path}`, { headers: { authorization: "Bearer a.b", ...headers } });
    t.match(await get(RECONNECT), { status: 200, text: /^event: reset\ndata: .*"no_leader".*\nid: 7\n/ });
    t.match(await get(EVENTS), { status: 503 });
    t.match(await get({ "last-event-id": "7" }), { status: 503 });
    t.match(await ask(`GET ${path}`, { headers: RECONNECT }), { status: 401 });
  });

  t.test(`a stream of ${path} that has ended for good is not resumed`, async (t) => {
    const headers = { ...EVENTS, "last-event-id": "ended:forbidden" };
    t.match(await simulatedGateway(t).ask(`GET ${path}`, { headers }), {
      status: 410,
      json: { code: "forbidden" },
    });
  });
}
