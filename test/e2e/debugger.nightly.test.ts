import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import t from "tap";
import { pageHtml } from "../../src/cli/kvlab/page-file.ts";
import { CHROMIUM, NO_CHROMIUM, openBrowser } from "../framework/processes/browser.ts";
import { HOSTILE_KEY, incident, linesOf, timelineOf } from "../framework/simulation/executions.ts";

const MOMENTS = 100_000;

t.test("the debugger works in a browser", { skip: CHROMIUM === undefined && NO_CHROMIUM }, async (t) => {
  const dir = mkdtempSync(join(tmpdir(), "kvd-debugger-"));
  t.teardown(() => rmSync(dir, { recursive: true }));
  const { execution } = timelineOf(await linesOf(incident()));
  const moments = [...execution.moments];
  const filler = moments.at(-1)!;
  while (moments.length < MOMENTS) moments.push({ ...filler, title: `filler ${moments.length + 1}` });
  const url = pathToFileURL(join(dir, "page.html"));
  writeFileSync(url, pageHtml({ ...execution, moments, title: HOSTILE_KEY }));

  const browser = await openBrowser();
  t.teardown(() => browser.close());
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  const complaints: string[] = [];
  const requests = new Set<string>();
  page.on("console", (message) => complaints.push(message.text()));
  page.on("pageerror", ({ message }) => complaints.push(message));
  page.on("request", (request) => requests.add(request.url()));
  const text = (selector: string) => page.locator(selector).innerText();
  const press = async (...keys: readonly string[]) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  await page.goto(url.href);
  t.equal(await text("h1"), HOSTILE_KEY);
  t.match(await text(".story"), /became leader/);

  await press("End");
  t.match(await text(".row[aria-current=true]"), `filler ${MOMENTS}`);
  t.ok((await page.locator("*").count()) < 1500, "only the rows in sight are drawn");

  await press("E");
  const election = await text(".moment");
  t.match(election, /elected/);
  t.match(await text(".states"), /candidate leader/);
  await page.getByLabel("Next step").click();
  t.not(await text(".moment"), election);
  await press("ArrowUp");
  t.equal(await text(".moment"), election);

  await press("w");
  await page.locator(".root button").click();
  t.match(await text(".row[aria-current=true]"), /n1 pause/, "why? leads to the pause");

  await page.getByLabel("kind").selectOption("accept");
  await press("/", "<", "i", "m", "g", "Enter");
  await page.waitForURL(/key=%3Cimg/);
  await page.reload();
  t.match(await text(".moment"), /pause by line/, "the link restores the cursor");
  t.equal(await text("output"), `2 of ${MOMENTS} moments`, "and the filter");
  t.match(await text(".why"), /election timeout/, "and the question");

  await press("Escape", "Home");
  t.match(await text(".moment"), `keys: ${HOSTILE_KEY}`);
  t.equal(await page.locator("img").count(), 0, "a hostile key stays text");

  const background = () => page.evaluate("getComputedStyle(document.body).backgroundColor");
  const light = await background();
  await page.emulateMedia({ colorScheme: "dark" });
  t.not(await background(), light);
  await press("t");
  t.equal(await background(), light);

  await page.setViewportSize({ width: 390, height: 844 });
  await page.locator(".narrow").waitFor();
  t.equal(await page.evaluate("document.documentElement.scrollWidth"), 390, "it fits a phone");
  await press("End", "E");
  await page.getByLabel("Why?").click();
  const cause = await page.locator(".why li").first().boundingBox();
  t.ok(cause !== null && cause.y > 0 && cause.y + cause.height <= 844, "the answer is in sight");
  t.strictSame(complaints, []);
  t.strictSame([...requests], [url.href]);
  t.equal(
    await page.evaluate("fetch('data:,').then(() => 'allowed', () => 'refused')"),
    "refused",
    "the policy holds",
  );
});
