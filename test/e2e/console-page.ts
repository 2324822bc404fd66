import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import type { Client } from "../../src/client/client.ts";
import { openClient } from "../../src/client/open.ts";
import type { Grant } from "../../src/core/kv/access/grants.ts";
import type { Role } from "../../src/core/kv/access/principal.ts";
import { formatToken, newToken, verifierOf } from "../../src/system/io/principal-token.ts";
import type { TestCluster } from "../framework/clusters/test-cluster.ts";
import type { Scope } from "../framework/scope.ts";

/** What a user does on a page of the console. Each step waits until it is possible. */
export function stepsOn(page: Page) {
  return {
    see: (selector: string, hasText: string | RegExp = "") =>
      page
        .locator(selector, { hasText })
        .first()
        .waitFor()
        .catch(async () => {
          throw new Error(`no ${selector} has ${hasText}; the page says: ${await page.innerText("body")}`);
        }),
    gone: (selector: string) => page.locator(selector).first().waitFor({ state: "detached" }),
    click: (name: string) => page.getByRole("button", { name, exact: true }).press("Enter"),
    go: (address: string) => page.evaluate(`void (location.hash = ${JSON.stringify(address)})`),
    enter: async (token: string) => {
      await page.getByLabel("Token").fill(token);
      await page.keyboard.press("Enter");
    },
  };
}

/** Signs in at `url` with a new browser profile. */
export async function openConsole(
  scope: Scope,
  browser: Browser,
  { url, token, ...options }: BrowserContextOptions & Readonly<Record<"url" | "token", string>>,
) {
  const page = await browser.newPage(options);
  scope.teardown(() => page.close());
  const steps = stepsOn(page);
  await page.goto(url);
  await steps.enter(token);
  await steps.see("header", "Sign out");
  return { page, ...steps };
}

/** Creates a principal, and returns its token. */
export async function createToken(admin: Client, id: string, role: Role, grants: readonly Grant[] = []) {
  const token = newToken(id);
  const rights = { role, prefix: new Uint8Array(), grants };
  await admin.changeAccess({
    kind: "add-principal",
    id,
    verifier: verifierOf(token),
    passwordHash: "",
    ...rights,
  });
  return formatToken(token);
}

export async function clientOf(scope: Scope, cluster: TestCluster, token: string): Promise<Client> {
  const client = await openClient({ endpoints: cluster.endpoints(), key: token });
  scope.teardown(() => client.close());
  return client;
}
