import { setTimeout as sleep } from "node:timers/promises";
import t from "tap";
import { withSharedCluster } from "../framework/clusters/shared-cluster.ts";

const LONG_TIMEOUT = "timeout=60s";

interface Told {
  readonly status: number;
  readonly json: Readonly<Record<string, unknown>>;
}

async function ask(method: string, url: string, body?: object, init: RequestInit = {}): Promise<Told> {
  const headers = { "Content-Type": "application/json" };
  const payload = body === undefined ? {} : { body: JSON.stringify(body), headers };
  const answer = await fetch(url, { method, ...payload, ...init });
  return { status: answer.status, json: (await answer.json()) as Told["json"] };
}

t.test(
  "a holder whose lease has run out cannot write under its token when the next one has the lock",
  { timeout: 300_000 },
  async (t) => {
    await withSharedCluster(async (cluster) => {
      const [first = "", second = "", third = ""] = cluster.urls();
      const held = await ask("POST", `${first}/v1/locks/app/job?${LONG_TIMEOUT}`, {
        ttl: "8s",
        value: "first",
      });
      t.match(held, { status: 200, json: { key: /^app\/job\/[0-9a-f]{16}$/ } });
      const fence = { headers: { "Kvd-Fence": String(held.json["fence"]) } };
      t.match(await ask("POST", `${third}/kv/set?key=state&value=first&${LONG_TIMEOUT}`, undefined, fence), {
        status: 200,
      });

      // The first lease is not kept alive: it expires while the second client waits at another node.
      const { json: granted } = await ask("POST", `${second}/v1/leases?${LONG_TIMEOUT}`, { ttl: "10m" });
      const claim = { lease: granted["id"], value: "second", wait: "60s" };
      const next = await ask("POST", `${second}/v1/locks/app/job?${LONG_TIMEOUT}`, claim);
      t.match(next, { status: 200, json: { lease: granted["id"] } });
      const [former, latter] = [Number(held.json["fencing_token"]), Number(next.json["fencing_token"])];
      t.ok(latter > former, `${latter} is above ${former}`);

      t.match(await ask("POST", `${first}/kv/set?key=state&value=late&${LONG_TIMEOUT}`, undefined, fence), {
        status: 409,
        json: { code: "fenced", outcome: "not_applied" },
      });
      t.match(await ask("GET", `${third}/kv/get?key=state&${LONG_TIMEOUT}`), { json: { value: "first" } });
      const now = { "Kvd-Fence": String(next.json["fence"]) };
      const written = await ask("POST", `${third}/kv/set?key=state&value=second&${LONG_TIMEOUT}`, undefined, {
        headers: now,
      });
      t.equal(written.status, 200);

      // A client that disconnects while it waits leaves the queue.
      const leaving = new AbortController();
      const { signal } = leaving;
      const waiting = ask("POST", `${third}/v1/locks/app/job`, { ttl: "10m", wait: "60s" }, { signal });
      const lost = t.rejects(waiting, { name: "AbortError" });
      const whenWaiting = async (waiters: number): Promise<void> => {
        const seen = await ask("GET", `${first}/v1/locks/app/job?${LONG_TIMEOUT}`);
        if (seen.json["waiters"] === waiters) return;
        await sleep(50);
        await whenWaiting(waiters);
      };
      await whenWaiting(1);
      leaving.abort();
      await lost;
      await whenWaiting(0);
      const mine = `lease=${claim.lease}&fencing_token=${latter}`;
      t.match(await ask("DELETE", `${first}/v1/locks/app/job?${mine}&${LONG_TIMEOUT}`), {
        status: 200,
      });
      t.match(await ask("GET", `${second}/v1/locks/app/job?${LONG_TIMEOUT}`), { json: { held: false } });
    });
  },
);
