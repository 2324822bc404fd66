import { join } from "node:path";
import t from "tap";
import { prefixGrant } from "../../src/core/kv/access/grants.ts";
import { replay } from "../framework/etcd/recorded-kubernetes.ts";
import { openBrowser } from "../framework/processes/browser.ts";
import { clientOf, createToken, openConsole } from "./console-page.ts";
import { skipWithout, startBehindProxies } from "./proxy.ts";
import { unreadableText } from "./unreadable-text.ts";

/** If this names a directory, the test saves a screenshot of everything that it checks there. */
const SCREENSHOTS = process.env["CONSOLE_SCREENSHOTS"];
const WIDTHS = [375, 1_280, 1_920];
const NODE = "kvd-eu-central-1a-production-01";
const DEPLOYER = "checkout-service-deployer-prod";
const PREFIX = "config/production/eu-central-1/checkout-service/";
const KEY = `${PREFIX}payment-providers/primary/connection-settings`;
const LOCK = "jobs/production/eu-central-1/nightly-invoice-reconciliation";
const holder = (number: number) => `billing@worker-${number}.eu-central-1.compute.internal pid 48211`;
const settings = (size: number) =>
  JSON.stringify({
    size,
    url: "postgres://checkout@orders-primary.eu-central-1.example.com:5432/orders?sslmode=verify-full",
  });

t.test(
  "every view is readable at any width, through HTTPS and nginx",
  { skip: skipWithout("nginx") },
  async (t) => {
    const { cluster, fromManual } = await startBehindProxies(t, 1);
    const admin = await cluster.client();
    const grants = [prefixGrant("read", new TextEncoder().encode(PREFIX))];
    await createToken(admin, "invoice-reconciliation-reader", "none", grants);
    const token = await createToken(admin, DEPLOYER, "admin");
    const client = await clientOf(t, cluster, token);
    await replay(client);
    const names = Array.from(
      { length: 4 },
      (_, index) => `${PREFIX}feature-flags/one-click-checkout-${index}`,
    );
    const { revision } = await client.putAll([KEY, ...names].map((key) => [key, settings(10)] as const));
    await client.putAll([KEY, `${PREFIX}currency`].map((key) => [key, settings(20)] as const));
    await client.deleteRange({ prefix: `${PREFIX}feature-flags/` });
    const held = await client.lock(LOCK, { value: holder(1) });
    const waiting = client.lock(LOCK, { value: holder(2) });

    const browser = await openBrowser();
    t.teardown(() => browser.close());
    const url = `https://${await fromManual("nginx")}/#keys`;
    const { page, see, gone, click, go, enter } = await openConsole(t, browser, {
      url,
      token,
      ignoreHTTPSErrors: true,
    });
    await page.route(/console\/(session|cluster|history)/, async (route) => {
      const response = await route.fetch();
      await route.fulfill({ response, body: (await response.text()).replace(/\bn1\b/g, NODE) });
    });
    const check = async (name: string, ...texts: readonly string[]) => {
      for (const width of WIDTHS) {
        await page.setViewportSize({ width, height: 900 });
        for (const text of texts) await page.getByText(text).filter({ visible: true }).first().waitFor();
        t.strictSame(await unreadableText(page), [], `${name} at ${width} px`);
        if (SCREENSHOTS) await page.screenshot({ path: join(SCREENSHOTS, `${name}-${width}.png`) });
      }
    };
    const open = async (address: string, ...texts: readonly string[]) => {
      await go(address);
      await check(address.replace(/\?.*/, ""), ...texts);
    };
    await click("Sign out");
    await check("sign-in", "Paste the token");
    await enter(token);

    await open(`changes?at=${PREFIX}`, "Live", KEY, DEPLOYER, settings(20));
    await open(`keys?at=${KEY}`, KEY, DEPLOYER, settings(10));
    await click("Edit");
    await page.locator("textarea").fill(settings(30));
    await check("editor", KEY);
    await click("Review");
    await check("review", "Replace the value");
    await click("Replace the value");
    await gone("dialog");
    t.equal(
      new TextDecoder().decode((await client.get(KEY)).record?.value),
      settings(30),
      "a write passes the proxy",
    );

    await open(`past?at=${PREFIX}&from=${revision}`, KEY, DEPLOYER, settings(30), settings(10));
    await click("Restore…");
    await check("restore", KEY, "and delete 1");
    await click("Cancel");
    await open(`space?at=${PREFIX}`, "payment-providers/");
    await go("locks");
    await page.locator("summary").first().press("Enter");
    await see(".attached a", LOCK);
    await check("locks", LOCK, holder(1), holder(2));
    const reading = setInterval(() => void client.get(KEY).catch(() => undefined), 50);
    await open("load?by=key", KEY).finally(() => clearInterval(reading));
    await open("audit", DEPLOYER, "See or restore them");
    await open("principals", DEPLOYER, PREFIX);
    await open("kubernetes", "deployment/web");
    await page.locator(".kube .primary").press("Enter");
    await check("objects", "volume contents");
    await click("Cancel");
    await open("cluster", `${NODE} is the leader`, "Write latency");
    await held.release();
    await (await waiting).release();
    await cluster.kill("n1");
    await check("no-contact", "No update since", "not responding");
    await page.unrouteAll({ behavior: "ignoreErrors" });
  },
);
