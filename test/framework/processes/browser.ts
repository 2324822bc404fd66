import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { type Browser, chromium } from "playwright-core";

/** The path of Chromium, if it is on PATH. */
export const CHROMIUM = (process.env["PATH"] ?? "")
  .split(delimiter)
  .flatMap((dir) => [join(dir, "chromium"), join(dir, "chromium-browser")])
  .find((path) => existsSync(path));

export const NO_CHROMIUM = "chromium is not on PATH: apt-get install chromium";

/** Starts a headless Chromium with an empty profile and without background requests. */
export function openBrowser(): Promise<Browser> {
  if (CHROMIUM === undefined) throw new Error(NO_CHROMIUM);
  const disabled = ["gpu", "quic", "background-networking", "component-update", "sync"];
  const args = [
    "--no-first-run",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    ...disabled.map((what) => `--disable-${what}`),
  ];
  return chromium.launch({ executablePath: CHROMIUM, args });
}
