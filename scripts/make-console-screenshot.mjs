// Loads a real cluster for two minutes, kills its leader on the way, and writes docs/console.png. Given a directory, it
// also writes every view there, wide and narrow, light and dark. Needs a build and Chromium.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { openBrowser } from "../build/test/e2e/browser.js";
import { withCluster } from "../build/test/e2e/with-cluster.js";

const [gallery] = process.argv.slice(2);
const PICTURE = fileURLToPath(new URL("../docs/console.png", import.meta.url));
const KEY = "config/checkout/limits";

async function fill(client) {
  for (const key of ["config/checkout/currency", "config/search/replicas", "flags/new-basket", "motd"])
    await client.put(key, "on");
  for (const [rate, regions] of [
    [100, ["eu"]],
    [250, ["eu"]],
    [400, ["eu", "us"]],
  ])
    await client.put(KEY, JSON.stringify({ requests_per_second: rate, burst: 50, regions }));
}

async function load(client, signal) {
  for (let turn = 0; !signal.aborted; turn++) {
    const length = Math.round(7 + 3 * Math.sin(turn / 45) + 2 * Math.sin(turn / 17));
    const keys = Array.from({ length }, (_, index) => `services/web-${(7 * turn + index) % 240}`);
    const value = JSON.stringify({ port: 8080, connections: turn % 97 });
    await Promise.allSettled([
      sleep(200),
      ...keys.flatMap((key) => [client.put(key, value), client.get(key), client.get(KEY)]),
    ]);
  }
}

async function shoot(page, name) {
  for (const [width, height] of [
    [390, 844],
    [1440, 900],
  ])
    for (const colorScheme of ["light", "dark"]) {
      await page.setViewportSize({ width, height });
      await page.emulateMedia({ colorScheme });
      await sleep(300);
      await page.screenshot({
        path: join(gallery, `${name}-${width}-${colorScheme}.png`),
        fullPage: name === "cluster",
      });
    }
}

async function tour(page, url) {
  await shoot(page, "cluster");
  await page.goto(`${url}/#keys?at=${KEY}`);
  await page.locator(".difference").waitFor();
  await shoot(page, "keys");
  await page.keyboard.press("e");
  await page.locator("textarea").fill('{"requests_per_second":400,"burst":80,"regions":["eu","us"]}');
  await shoot(page, "editor");
  await page.getByRole("button", { name: "Review" }).click();
  await shoot(page, "review");
  await page.goto(`${url}/#changes`);
  await page.locator(".changes li").nth(30).waitFor();
  await page.keyboard.press("p");
  await shoot(page, "changes");
}

await withCluster(async (cluster, client) => {
  await fill(client);
  const browser = await openBrowser();
  const stop = new AbortController();
  const loading = load(client, stop.signal);
  try {
    await sleep(35_000);
    await cluster.kill(client.leader);
    await sleep(95_000);
    const { url } = cluster.list().find(({ id }) => id === client.leader);
    const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, colorScheme: "dark" });
    await page.goto(url);
    await sleep(4_000);
    await page.screenshot({ path: PICTURE, fullPage: true });
    if (gallery !== undefined) await tour(page, url);
  } finally {
    stop.abort();
    await Promise.all([loading, browser.close()]);
  }
});
