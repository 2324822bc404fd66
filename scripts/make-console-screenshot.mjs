// Without an argument it writes docs/console.png. That takes two minutes, because the plots have to fill.
// Given a directory, it writes every view there instead, wide and narrow, and does not wait for the plots. Names of
// pictures after the directory choose among them. docs/kubernetes.png is kubernetes-1440.png.
// Needs a build and Chromium.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { openClient } from "../build/src/client/open.js";
import { formatToken, newToken, verifierOf } from "../build/src/system/io/principal-token.js";
import { DevCluster } from "../build/src/tools/dev/cluster.js";
import { withDirectory } from "../build/test/framework/clusters/with-cluster.js";
import { replay } from "../build/test/framework/etcd/recorded-kubernetes.js";
import { openBrowser } from "../build/test/framework/processes/browser.js";

const [gallery, ...chosen] = process.argv.slice(2);
const PICTURE = fileURLToPath(new URL("../docs/console.png", import.meta.url));
const KEY = "config/checkout/limits";
const WIDE = { width: 1440, height: 900 };
const NARROW = { width: 390, height: 844 };
const PRINCIPALS = { ops: ["admin", ""], deploy: ["read-write", ""], web: ["read-write", "services/"] };

/** Creates the principals, and returns a token and a client for each. */
async function createUsers(cluster) {
  const admin = await openClient(cluster.access);
  const users = {};
  for (const [id, [role, prefix]] of Object.entries(PRINCIPALS)) {
    const token = newToken(id);
    await admin.createPrincipal(id, { role, prefix, verifier: verifierOf(token) });
    for (const endpoint of cluster.addresses()) await admin.principals({ endpoint });
    const key = formatToken(token);
    users[id] = { key, client: await openClient({ endpoints: cluster.endpoints(), key }) };
  }
  admin.close();
  return users;
}

/** Returns the revision before the accident. */
async function fill({ ops: { client: ops }, deploy: { client: deploy } }) {
  const limits = (rate, ...regions) => JSON.stringify({ requests_per_second: rate, burst: 50, regions });
  const shops = Array.from({ length: 12 }, (_, index) => `config/shops/${index}`);
  const keys = ["config/checkout/currency", "config/search/replicas", "flags/new-basket", "motd"];
  await ops.putAll([...keys.map((key) => [key, "on"]), ...shops.map((key) => [key, limits(10, "eu")])]);
  await ops.put("assets/logo.svg", "<svg/>".repeat(4_000));
  const { revision } = await ops.put(KEY, limits(100, "eu"));
  await ops.put(KEY, limits(250, "eu"));
  await deploy.put(KEY, limits(400, "eu", "us"));
  await deploy.put("config/checkout/vouchers", "off");
  await deploy.deleteRange({ prefix: "config/shops/" });
  await deploy.lock("jobs/nightly-report", { ttlMs: 300_000 });
  await ops.campaign("scheduler", "db1.example:8080", { ttlMs: 60_000 });
  return revision;
}

async function load({ web: { client: web }, deploy: { client: deploy } }, signal) {
  for (let round = 0; !signal.aborted; round++) {
    const length = Math.round(7 + 3 * Math.sin(round / 45) + 2 * Math.sin(round / 17));
    const keys = Array.from({ length }, (_, index) => `services/web-${(7 * round + index) % 240}`);
    const value = JSON.stringify({ port: 8080, connections: round % 97 });
    await Promise.allSettled([
      sleep(200),
      ...keys.flatMap((key) => [web.put(key, value), web.get(key), deploy.get(KEY)]),
    ]);
  }
}

/** For each picture: its address, and the steps until it shows what it should. */
function picturesOf(page, revision) {
  const see = (selector) => page.locator(selector).first().waitFor();
  const click = (selector) => page.locator(selector).first().click();
  const edit = async () => {
    await click("text=Edit");
    await page.locator("textarea").fill('{"requests_per_second":400,"burst":80,"regions":["eu","us"]}');
  };
  const past = `past?at=config/&from=${revision}`;
  return {
    changes: ["changes", () => see(".changes p a")],
    keys: [`keys?at=${KEY}`, () => see(".difference")],
    editor: [`keys?at=${KEY}`, edit],
    review: [`keys?at=${KEY}`, () => edit().then(() => click("text=Review"))],
    pointInTime: ["past", () => see(".example")],
    past: [`${past}&all=yes`, () => click(".past .entry:has-text('limits')")],
    restore: [past, () => click("text=Restore…").then(() => see(".steps li"))],
    mistyped: ["past?from=noon", () => see("[role=alert]")],
    kubernetes: ["kubernetes?namespace=shop", () => see(".kube del").then(() => see(".timeline pre"))],
    objects: ["kubernetes", () => click(".kube .primary").then(() => see(".steps li"))],
    secret: ["keys?at=/registry/secrets/shop/database", () => see(".difference")],
    space: ["space", () => see(".list")],
    locks: ["locks", () => click("summary").then(() => see(".attached a"))],
    load: ["load?by=key", () => see(".list")],
    audit: ["audit", () => see(".list")],
    principals: ["principals", () => see(".list")],
    cluster: ["cluster", () => see(".plot")],
  };
}

/** Each view is drawn once in each theme: light on a desk, and dark on a phone. */
async function tour(page, url, { revision, startLoad }) {
  mkdirSync(gallery, { recursive: true });
  for (const [name, [address, prepare]] of Object.entries(picturesOf(page, revision))) {
    // The load would push the first changes out of their view, and slow down the browser.
    if (name === "space") startLoad();
    if (chosen.length > 0 && !chosen.includes(name)) continue;
    await page.goto(`${url}/#${address}`);
    await prepare();
    for (const [colorScheme, size] of Object.entries({ dark: NARROW, light: WIDE })) {
      await page.setViewportSize(size);
      await page.emulateMedia({ colorScheme });
      const path = join(gallery, `${name}-${size.width}.png`);
      if (name === "kubernetes" && size === WIDE) await page.setViewportSize({ ...WIDE, height: 520 });
      await page.screenshot({ path, fullPage: name === "cluster" });
    }
    await page.keyboard.press("Escape");
  }
}

async function signIn(browser, url, key) {
  const page = await browser.newPage({ viewport: WIDE, colorScheme: "dark" });
  await page.goto(`${url}/#cluster`);
  await page.getByLabel("Token").fill(key);
  await page.keyboard.press("Enter");
  await page.locator(".members").waitFor();
  return page;
}

async function shoot(cluster, users, { revision, startLoad }) {
  const { key, client } = users.ops;
  if (gallery === undefined) {
    startLoad();
    await sleep(35_000);
    await cluster.kill(client.leader);
    await sleep(85_000);
  }
  await client.get(KEY);
  const { url } = cluster.list().find(({ id }) => id === client.leader);
  const browser = await openBrowser();
  try {
    const page = await signIn(browser, url, key);
    if (gallery !== undefined) return await tour(page, url, { revision, startLoad });
    // The members' rates need two polls.
    await sleep(3_000);
    await page.screenshot({ path: PICTURE, fullPage: true });
  } finally {
    await browser.close();
  }
}

await withDirectory(async (dir) => {
  const cluster = await DevCluster.up({ dir, isEncrypted: true, hasEtcdApi: gallery !== undefined });
  const stop = new AbortController();
  let users = {};
  try {
    users = await createUsers(cluster);
    if (gallery !== undefined) await replay(users.ops.client);
    const revision = await fill(users);
    await shoot(cluster, users, { revision, startLoad: () => void load(users, stop.signal) });
  } finally {
    stop.abort();
    for (const { client } of Object.values(users)) client.close();
    await cluster.down();
  }
});
