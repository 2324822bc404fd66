// Follows the walk-through of docs/internals/DEBUGGING.md with real nodes, and writes docs/internals/debugger*.png. Needs a build and Chromium.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { openBrowser } from "../build/test/framework/processes/browser.js";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));
const browser = await openBrowser();
const dir = mkdtempSync(join(tmpdir(), "kvd-screenshot-"));
const capture = join(dir, "pause.capture");
const run = (program, ...words) => execFileSync(`bin/${program}`, words, { encoding: "utf8" }).trim();
const dev = (...words) => run("kvadm", "dev", ...words, "--dir", dir);

function pauseLeader() {
  try {
    process.env.KVD_ENDPOINTS = JSON.parse(dev("up", "-o", "json")).endpoints.join(",");
    run("kvcli", "put", "colour", "green");
    const leader = run("kvadm", "leader", "-o", "value");
    dev("pause", leader);
    run("kvcli", "put", "colour", "blue");
    dev("resume", leader);
    run("kvadm", "trace", "capture", "--reveal", "colour", capture);
  } finally {
    dev("down");
  }
}

try {
  pauseLeader();
  const html = join(dir, "pause.html");
  run("kvlab", "view", capture, "--html", html);
  const page = await browser.newPage({ viewport: { width: 1440, height: 1000 } });
  await page.goto(pathToFileURL(html).href);
  await page.getByRole("navigation").waitFor();
  await page.keyboard.press("w");
  console.log(await page.getByLabel("Causes").innerText());
  await page.screenshot({ path: "docs/internals/debugger.png" });
  await page.setViewportSize({ width: 390, height: 844 });
  await page.reload();
  await page.locator(".narrow").waitFor();
  await page.evaluate("scrollTo(0, 0)");
  await page.screenshot({ path: "docs/internals/debugger-phone.png" });
} finally {
  await browser.close();
  rmSync(dir, { recursive: true });
}
