// The console stores what was typed, shows what is true, and offers what the token allows.

import { readFileSync } from "node:fs";
import t, { type Test } from "tap";
import { type Grant, prefixGrant } from "../../src/core/kv/access/grants.ts";
import { keyAccess } from "../../src/core/kv/access/key-access.ts";
import type { Role } from "../../src/core/kv/access/principal.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { CHROMIUM, NO_CHROMIUM, openBrowser } from "../framework/processes/browser.ts";
import { clientOf, createToken, openConsole } from "./console-page.ts";

const bytes = (text: string) => new TextEncoder().encode(text);

t.test("the console", { skip: CHROMIUM === undefined && NO_CHROMIUM }, async (t) => {
  // Two nodes lose their quorum with either one.
  const cluster = await startCluster(t, { nodes: 2, isEncrypted: true, hasHttp: true });
  const client = await cluster.client({ timeoutMs: 60_000 });
  const browser = await openBrowser();
  t.teardown(() => browser.close());
  const adminToken = readFileSync(cluster.keyFile ?? "", "utf8").trim();
  const open = (t: Test, address: string, token = adminToken) =>
    openConsole(t, browser, { url: `${cluster.urls()[0]}/#${address}`, token });
  const tokenOf = async (id: string, role: Role, grants?: readonly Grant[]) => {
    const token = await createToken(client, id, role, grants);
    await client.principals({ endpoint: cluster.addresses()[0]! });
    return token;
  };
  const stored = async (key: string | Uint8Array) => {
    const { record } = await client.get(key);
    return record && new TextDecoder().decode(record.value);
  };

  await t.test("lists each key of a request with its own kind and value", async (t) => {
    const keys = Array.from({ length: 30 }, (_, index) => `apply/${10 + index}`);
    await client.putAll(keys.map((key) => [key, "old"] as const));
    const { page, see } = await open(t, "changes?at=apply/");
    await client.txn({
      do: keys.map((key, index) => (index < 28 ? { put: key, value: `new ${key}` } : { delete: key })),
    });
    await see(".changes li", "30 keys: 28 changed, 2 deleted");
    await page.getByRole("button", { name: "Show more" }).first().click();
    await see(".changes div", /^deletedapply\/39old$/);
    t.strictSame(
      await page.locator(".changes li").first().locator("div").allTextContents(),
      keys.map((key, index) => (index < 28 ? `changed${key}old → new ${key}` : `deleted${key}old`)),
    );
  });

  await t.test("stores and finds what is typed, unless escapes are turned on", async (t) => {
    await client.put("tool.ini", "[tool]\r\nname=a\0\r\n");
    const { page, see, gone, click, go } = await open(t, "keys?at=tool.ini");
    const save = async (action: string) => {
      await click("Review");
      await click(action);
      await gone("dialog");
    };
    await click("Edit");
    await page.keyboard.press("Control+End");
    await page.keyboard.insertText("bin=D:\\x86\\tool.exe\n");
    await save("Replace the value");
    t.equal(await stored("tool.ini"), "[tool]\r\nname=a\0\r\nbin=D:\\x86\\tool.exe\r\n");
    for (const key of ["C:\\x64\\bin", "\\\\srv\\share"]) {
      await click("New key");
      await page.locator("[name=key]").fill(key);
      await save("Create the key");
      t.equal(await stored(key), "", key);
      await see("h1", key);
    }
    await click("New key");
    await page.locator("[name=key]").fill("raw\\xff");
    await page.getByLabel("in this name").check();
    await save("Create the key");
    t.equal(await stored(Uint8Array.of(...bytes("raw"), 0xff)), "");
    await go("past?from=1");
    await page.getByLabel("Prefix").fill("C:\\x64");
    await click("Show");
    await see("h1", "C:\\x64");
    await see(".past li", "C:\\x64\\bin");
    await go("changes");
    await see(".changes li", "tool.ini");
    await page.getByLabel("Prefix").fill("\\\\srv");
    await click("Watch");
    await gone(".changes li:has-text('tool.ini')");
    await see(".changes li", "\\\\srv\\share");
  });

  await t.test("keeps typed text through Cancel, a revoked token and a slow save", async (t) => {
    await client.put("draft", "old");
    const { page, see, gone, click, enter } = await open(
      t,
      "keys?at=draft",
      await tokenOf("author", "read-write"),
    );
    const editor = page.locator("textarea");
    await click("Edit");
    await editor.fill("typed");
    const asked = page.waitForEvent("dialog").then((question) => question.dismiss());
    await click("Cancel");
    await asked;
    await client.revokePrincipal("author");
    await see("dialog [role=alert]", "no longer valid");
    await enter(adminToken.slice(0, -5));
    await see("dialog [role=alert]", "incomplete");
    t.equal(await editor.inputValue(), "typed");
    await enter(adminToken);
    await gone("dialog [type=password]");

    const slow = Promise.withResolvers<void>();
    await page.route("**/v1/txn", (route) => slow.promise.then(() => route.continue()));
    await click("Review");
    await click("Replace the value");
    await click("Back");
    t.notOk(await editor.isVisible(), "nothing can be typed that the save would discard");
    slow.resolve();
    await gone("dialog");
    t.equal(await stored("draft"), "typed");
  });

  await t.test("shows a value beside its own author, and says what a restore deletes", async (t) => {
    const { revision } = await client.put("past/a", "by the admin");
    const editor = await clientOf(t, cluster, await tokenOf("editor", "read-write"));
    await editor.putAll(["past/a", "past/b"].map((key) => [key, "edited"] as const));
    const { page, see, gone, click, go } = await open(t, `past?at=past/&from=${revision}`);
    await see(".past .now", /^editedby editor/);
    await see(".past .excerpt", /^was by the admin$/);
    await click("Restore…");
    await see("dialog .primary.critical", /^Restore 1 key and delete 1$/);
    await click("Cancel");
    await gone("dialog");
    await go(`past?at=past/&from=${revision - 1}`);
    await gone(".past .kind:has-text('changed')");
    await click("Restore…");
    await see("dialog .primary.critical", /^Delete 2 keys$/);

    // The page still offers the restore, because it has not learned of the change.
    await page.route("**/v1/restore?*", async (route) =>
      route.continue({ headers: { authorization: `Bearer ${await tokenOf("onlooker", "read-only")}` } }),
    );
    await click("Delete 2 keys");
    await see("dialog [role=alert]", "Nothing was written");
    t.notMatch(await page.innerText("dialog"), /again|may already/);
  });

  await t.test("counts an age from the node's time", async (t) => {
    const { page, see, go } = await open(t, "keys");
    await page.clock.setSystemTime(Date.now() + 3_600_000);
    await page.reload();
    await go("audit?since=10m");
    await t.resolves(see("[aria-label='Audit trail'] tr", "editor"));
  });

  await t.test("offers only what the token allows", async (t) => {
    await client.putAll(["own/a", "shared/a", "half/a", "half/b"].map((key) => [key, "1"] as const));
    const { revision } = await client.put("shared/a", "2");
    const grants = [
      keyAccess("read", bytes("half/a")),
      prefixGrant("read-write", bytes("own/")),
      prefixGrant("read", bytes("shared/")),
    ];
    const { page, see, gone, click, go } = await open(
      t,
      "keys?at=shared/a",
      await tokenOf("narrow", "none", grants),
    );
    await page.locator(".history .entry", { hasText: "created" }).press("Enter");
    await click("half/");
    await see(".level .level", "a");
    t.strictSame(await page.locator(".action").allTextContents(), ["Watch", "Past"], "those of shared/");
    t.equal(await page.getByRole("button", { name: /^(Edit|Delete|Restore)/ }).count(), 0);
    await click("New key");
    t.equal(await page.locator("[name=key]").inputValue(), "own/");
    await page.locator("[name=key]").fill("shared/b");
    await click("Review");
    await see("dialog [role=alert]", /^your token may write only the keys below own\/$/);
    page.once("dialog", (question) => question.accept());
    await click("Cancel");
    await go(`past?at=shared/&from=${revision - 1}`);
    await see(".past li", "shared/a");
    t.equal(await page.getByRole("button", { name: "Restore…" }).count(), 0);
    for (const address of [
      "keys?at=half/b",
      "changes?at=half/",
      "past?at=half/&from=1",
      "space?at=half/",
      "kubernetes",
    ]) {
      await go("cluster");
      await see(".members");
      await go(address);
      await see(
        "main",
        "your token may read only the key half/a, the keys below own/, and the keys below shared/",
      );
    }
    t.strictSame(await page.locator("header a").allTextContents(), [
      "cluster",
      "keys",
      "changes",
      "past",
      "space",
    ]);
    await go("keys?at=own/a");
    await see("button", "Edit");
    await client.changeAccess({
      kind: "set-rights",
      id: "narrow",
      role: "read-only",
      prefix: bytes("own/"),
      grants: [],
    });
    await gone("button:has-text('Edit')");
  });

  await t.test("keeps a lease's row open, focused and current", async (t) => {
    const { leaseId: earlier } = await client.grantLease({ ttlMs: 600_000, leaseId: 1 });
    const { leaseId } = await client.grantLease({ ttlMs: 600_000, leaseId: 2 });
    await client.put("leased/first", "", { leaseId });
    const { page, see, gone } = await open(t, "locks");
    await page.locator("summary").press("Enter");
    await see(".attached a", "leased/first");
    await client.txn({ do: [{ delete: "leased/first" }, { put: "leased/second", value: "", leaseId }] });
    await client.revokeLease(earlier);
    await gone("td:has-text('no keys')");
    await see(".attached a", "leased/second");
    t.equal(await page.evaluate("document.activeElement.tagName"), "SUMMARY");
  });

  await t.test("says that there is no leader yet", async (t) => {
    const { page, see } = await open(t, "cluster");
    await page.route("**/console/cluster", async (route) =>
      route.fulfill({ json: { ...(await (await route.fetch()).json()), leader: undefined } }),
    );
    await t.resolves(see(".summary p", "There is no leader yet"));
    await page.unrouteAll({ behavior: "ignoreErrors" });
  });

  await t.test("keeps the last report and its time in every view when the node is lost", async (t) => {
    const { page, see, go } = await open(t, "cluster");
    await see(".members", "n2");
    await page.route("**/console/cluster", (route) => route.abort());
    await see("[role=alert]", "No update since");
    const notice = await page.innerText("[role=alert]");
    await page.clock.setSystemTime(Date.now() + 60_000);
    for (const view of ["keys", "cluster"]) {
      const failed = page.waitForEvent("requestfailed");
      await go(view);
      await failed;
      await see("header [aria-current=page]", view);
      await see("[aria-label='Other consoles']", "n2");
      t.equal(await page.innerText("[role=alert]"), notice, view);
    }
    await see(".stale .members", "n2");
  });

  await t.test("marks a view as stale while its requests hang, and while there is no quorum", async (t) => {
    await client.put("job/1", "", { leaseId: 2 });
    const { page, see, gone, go } = await open(t, "keys?at=job/1");
    await see(".facts", "Lease");
    await page.route("**/v1/kv?*", () => undefined);
    await see(".stale .facts", "Lease");
    await page.unrouteAll({ behavior: "ignoreErrors" });
    await go("locks");
    await see("[aria-label=Leases]", "2 keys");
    await cluster.kill("n2");
    await see(".health", "Unavailable");
    t.equal(await page.locator(".stale [aria-label=Leases]").count(), 1, "together with the header");
    t.match(await page.innerText("main > [role=alert]"), "may be out of date");
    cluster.start("n2");
    await gone(".stale");
  });
});
