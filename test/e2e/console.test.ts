import t from "tap";
import { prefixGrant } from "../../src/core/kv/access/grants.ts";
import type { Role } from "../../src/core/kv/access/principal.ts";
import { formatToken, newToken, verifierOf } from "../../src/system/io/principal-token.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { replay } from "../framework/etcd/recorded-kubernetes.ts";
import { CHROMIUM, NO_CHROMIUM, openBrowser } from "../framework/processes/browser.ts";
import { stepsOn } from "./console-page.ts";

const MARKUP = "<img src=x onerror=alert(1)>";

t.test("the console works in a browser", { skip: CHROMIUM === undefined && NO_CHROMIUM }, async (t) => {
  const cluster = await startCluster(t, { isEncrypted: true, hasHttp: true });
  const client = await cluster.client();
  await client.put(`app/${MARKUP}`, MARKUP);
  await client.put("secret", "1");
  const url = cluster.urls()[2]!;

  const browser = await openBrowser();
  t.teardown(() => browser.close());
  const page = await browser.newPage({ viewport: { width: 390, height: 844 }, timezoneId: "Asia/Tokyo" });
  const complaints: string[] = [];
  page.on("pageerror", ({ message }) => complaints.push(message));
  page.on("console", (message) => /^Failed to load/.test(message.text()) || complaints.push(message.text()));
  page.on("request", (request) => request.url().startsWith(url) || complaints.push(request.url()));
  const { see, click, enter } = stepsOn(page);
  const press = async (...keys: readonly string[]) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  const stored = async (key: string) => {
    const { record } = await client.get(key);
    return record && new TextDecoder().decode(record.value);
  };
  const isTidy = async (view: string) => {
    const found = await page.evaluate("[document.documentElement.scrollWidth, document.images.length]");
    t.strictSame(found, [390, 0], `${view}: it fits a phone, and markup stays text`);
  };
  const signIn = async (id: string, role: Role, prefix: string) => {
    const token = newToken(id);
    await client.createPrincipal(id, { role, prefix, verifier: verifierOf(token) });
    await client.principals({ endpoint: cluster.addresses()[2]! });
    await enter(formatToken(token));
    await see("header", "Sign out");
  };

  // Without a valid token there is only the form.
  for (const report of ["session", "cluster", "history"])
    t.equal((await fetch(`${url}/console/${report}`, { method: "HEAD" })).status, 401, report);
  await page.goto(`${url}/#keys`);
  await enter(formatToken(newToken("nobody")).slice(0, -5));
  await see("[role=alert]", "the token is incomplete");
  await enter(formatToken(newToken("nobody")));
  await see("[role=alert]", "the token is not valid");

  // A reader sees its own prefix, and cannot write.
  await signIn("reader", "read-only", "app/");
  await see(".entry", MARKUP);
  t.strictSame(await page.locator(".entry").allInnerTexts(), [MARKUP]);
  await press("/", "ArrowDown", "Enter");
  await see(".value", MARKUP);
  await see(".history ins", MARKUP);
  await isTidy("a key");
  t.equal(await page.locator("button", { hasText: /New key|Edit|Delete|Restore/ }).count(), 0);
  for (const key of ["n", "e", "d"]) {
    await press(key);
    await see("[role=alert]", "read-only");
    await press("Shift");
    await page.locator("[role=alert]").waitFor({ state: "detached" });
  }
  await press("5");
  await see(".facts", /Keys1Size/);
  await page.goto(`${url}/#audit`);
  await see(".hint", "Not allowed");
  t.equal(await page.locator("header a").last().innerText(), "Space", "it has no tabs that it may not use");
  for (const [method, path] of [
    ["PUT", "v1/kv/app/a"],
    ["GET", "console/kube/changes"],
    ["POST", "console/kube/restore"],
  ]) {
    const options = `{ method: '${method}', headers: { authorization: 'Bearer ' + sessionStorage.token } }`;
    t.equal(
      await page.evaluate(`fetch('${path}', ${options}).then(({ status }) => status)`),
      403,
      `${method} ${path}`,
    );
  }
  await client.revokePrincipal("reader");
  await see(".sign-in", "revoked");
  t.equal(await page.evaluate("sessionStorage.length"), 0, "a revoked token is forgotten");

  // A writer creates a key by keyboard, after a preview.
  await signIn("writer", "read-write", "");
  await press("2");
  await see(".entry", "secret");
  await press("n");
  await page.keyboard.insertText("app/colour");
  await press("Tab");
  await page.keyboard.insertText("green\nleaf");
  await press("Tab", "Tab", "Enter");
  await see("dialog ins", "green");
  t.equal(await stored("app/colour"), undefined, "a preview writes nothing");
  await press("Tab", "Enter");
  await see(".value", "green");
  t.equal(await stored("app/colour"), "green\nleaf");

  // A change behind the preview is not overwritten.
  await press("e");
  await page.locator("textarea").fill("blue");
  await click("Review");
  await see("dialog del", "green");
  await client.put("app/colour", "red");
  await click("Replace the value");
  await see("dialog [role=alert]", "Nothing was written");
  await click("Back");
  await click("Review");
  await see("dialog .warning", "overwrite");

  // A write whose answer is lost can be repeated.
  await page.route("**/v1/txn", (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await click("Replace the value");
  await see("dialog [role=alert]", "may have been applied");
  await click("Replace the value");
  await page.locator("dialog").waitFor({ state: "detached" });
  await see(".history .difference", /red\s+blue/);
  t.equal((await client.get("app/colour")).record?.version, 3);

  // An old value comes back.
  await page.locator(".history .entry", { hasText: "created" }).press("Enter");
  await click("Restore this value");
  await click("Replace the value");
  await page.locator("dialog").waitFor({ state: "detached" });
  t.equal(await stored("app/colour"), "green\nleaf");

  // The arrows lead from the tab into the tree, where "d" means the focused folder.
  await press("2");
  await see(".folder", "app/");
  await press("ArrowDown", "ArrowDown", "d");
  await see("dialog button", "Delete 2 keys");
  await press("Escape");
  await page.locator("dialog").waitFor({ state: "detached" });

  // A folder is deleted, and a search no longer finds its keys.
  await click("Delete app/");
  await see("dialog .value", MARKUP);
  await click("Delete 2 keys");
  await page.locator(".folder").waitFor({ state: "detached" });
  await page.getByLabel("Search keys").fill("R");
  await see("[aria-label=Matches]", /^secret$/);

  // The past shows who deleted the keys, and a restore brings them back after its plan.
  const { revision: deleted } = await client.get("app/colour");
  await press("Tab", "4");
  await page.getByLabel("Prefix").fill("app/");
  await page.getByLabel("Time or revision").fill(`${deleted - 1}`);
  await press("Enter");
  await see(".past li", /^deletedapp\/<img.*by writer.*\d\d:\d\d:\d\dwas <img/);
  await isTidy("the past");
  await click("Restore…");
  await see("dialog li", /^put backapp\/<img/);
  t.equal(await stored("app/colour"), undefined, "a plan writes nothing");
  await client.put("app/colour", "later");
  await click("Restore 2 keys");
  await see("dialog li", /^leaveapp\/colour it changed/);
  t.strictSame([await stored(`app/${MARKUP}`), await stored("app/colour")], [MARKUP, "later"]);
  for (const wanted of [undefined, MARKUP]) {
    await click("Undo this restore…");
    await click(wanted === undefined ? "Delete 1 key" : "Restore 1 key");
    await see("dialog h2", "Restored");
    t.strictSame([await stored(`app/${MARKUP}`), await stored("app/colour")], [wanted, "later"], "an undo");
  }
  await press("Escape");
  await page.locator("dialog").waitFor({ state: "detached" });

  // A time in a message of the node is the viewer's too.
  await page.goto(`${url}/#past?from=2999-01-01T00:00:00Z`);
  await see("[role=alert]", /^2999-01-01 09:00:00 is in the future[^Z]*$/);

  // An admin sees space, locks, load, the audit trail and principals.
  await click("Sign out");
  await signIn("boss", "admin", "");
  const lock = await client.lock(MARKUP);
  await page.goto(`${url}/#space?at=app/&keys=yes`);
  for (const [key, table, text] of [
    ["r", "Space", MARKUP],
    ["6", "Locks", MARKUP],
    ["8", "Audit trail", /writer.*delete-range.*restore them/],
    ["9", "Principals", /^bossadminall keys/],
  ] as const) {
    await press(key);
    await see(`[aria-label='${table}'] tr`, text);
    await isTidy(table);
  }
  await lock.release();
  await press("7");
  await see(".facts", "Writes/s");

  // The stream misses nothing in a pause, and keeps a bounded number of rows.
  await press("3");
  await see(".pill", "Live");
  await see(".changes li", /\d\d:\d\d:\d\d.*created.*secret/);
  await press("p");
  await Promise.all(Array.from({ length: 210 }, (_, index) => client.put(`many/${index}`, "")));
  await client.put(MARKUP.repeat(9), MARKUP.repeat(9));
  const { revision } = await client.deleteRange({ prefix: "many/" });
  await press("p");
  await see("main", `${revision} changes, the last 200 shown`);
  await see(".changes li", /by admin210 keys: 210 deleted Beforedeletedmany\/0.*and 190 more keys/);
  await see(".changes li", MARKUP);
  await isTidy("the changes");

  // Kubernetes gets a view, in which a button brings a namespace back. A Secret shows only on request.
  await replay(client);
  await client.put(`/registry/roles/shop/${MARKUP}`, "k8s:enc:aescbc:v1:");
  await page.goto(url);
  await see("header a[aria-current=page]", "kubernetes");
  await see(".timeline li", MARKUP);
  await see(".timeline li", "scaled web from 3 to 5; 2 Pods created");
  t.equal(await page.locator(".timeline button").count(), 1, "only the namespace can come back");
  await page.getByLabel("Kind or object").fill("deploy");
  await press("Enter");
  await see(".timeline li", /deployment\/web in shop by kubectlspec.replicas: 3 → 5/);
  await isTidy("the timeline");
  await page.locator("[aria-label=Namespaces] button").press("Enter");
  await see("dialog .warning", "volume contents");
  await page.locator("dialog .primary").press("Enter");
  await see("dialog code", "kvcli kube restore --undo");
  await page.goto(`${url}/#kubernetes?namespace=shop`);
  await see(".timeline li", /restorednamespace\/shop by \w+ \(restore \d+\).*Undo…/);
  await page.goto(`${url}/#keys?at=/registry/secrets/shop/database`);
  await see(".history ins", "password: (masked)");
  t.notMatch(await page.content(), /swordfish|c3dvcmRm/);
  await page.getByLabel("Show the Secret's data").press("Space");
  await see(".value", "password: c3dvcmRmaXNo");
  await page.goto(`${url}/#keys?at=/registry/configmaps/shop/settings`);
  await see(".value", /banner: \|\s+<img/);
  await isTidy("an object");

  // The button of an earlier deletion undoes that one.
  const twice = "/registry/configmaps/shop/twice";
  for (const life of ["first", "second"]) {
    await client.put(twice, JSON.stringify({ apiVersion: "v1", metadata: { uid: life } }));
    await client.delete(twice);
  }
  await page.goto(`${url}/#kubernetes?object=cm/twice`);
  await page.locator(".timeline button").nth(1).press("Enter");
  await see("dialog .primary", "Restore 1 object");
  await page.locator("dialog .primary").press("Enter");
  await see("dialog h2", "Restored");
  await page.goto(`${url}/#keys?at=${twice}`);
  await see(".value", "first");

  const closed = () => page.locator("dialog").waitFor({ state: "detached" });
  const draft = () => page.locator("textarea").inputValue();
  const focused = () => page.evaluate("document.activeElement.className");

  // Large integers are not rounded, even where a value is decoded.
  for (const id of ["9007199254740993", "9007199254740992"])
    await client.put("exact", `{"apiVersion":"v1","metadata":{"uid":"u"},"id":${id}}`);
  await page.goto(`${url}/#keys?at=exact`);
  await see(".history .difference", "id: 9007199254740993 → 9007199254740992");

  // Text stays readable, and is stored as typed. The page asks before it discards a draft.
  const words = "é 👩\u200d💻 می\u200cخواهم";
  const typed = `{"name":"${words}","path":"C:\\\\data"}`;
  await client.put("text/value", `{"name":"${words}"}`);
  await page.goto(`${url}/#keys?at=text/value`);
  await see(".value", words);
  await click("Edit");
  t.equal(await draft(), `{"name":"${words}"}`);
  await page.locator("textarea").fill(typed);
  await page.getByLabel("Expires after").fill("0s");
  await click("Review");
  await see("dialog [role=alert]", "cannot expire after 0s");
  await page.getByLabel("Expires after").fill("");
  await click("Review");
  await see("dialog ins", "data");
  await press("Escape");
  await page.locator("textarea").waitFor();
  for (const [leave, type] of [
    [() => press("Escape"), "confirm"],
    [() => page.evaluate("void (location.hash = 'cluster')"), "confirm"],
    [() => page.evaluate("void setTimeout(() => location.reload())"), "beforeunload"],
  ] as const) {
    const asked = page
      .waitForEvent("dialog")
      .then((question) => question.dismiss().then(() => question.type()));
    await leave();
    t.equal(await asked, type);
    await page.locator("textarea").waitFor();
    t.equal(await draft(), typed);
  }
  await click("Review");
  await click("Replace the value");
  await closed();
  t.equal(await stored("text/value"), typed);
  await see(".value", "data");
  await click("Edit");
  await press("Escape");
  await closed();

  // The focus survives a deletion.
  await click("Delete");
  await click("Delete the key");
  await see(".hint", "This key does not exist");
  t.equal(await focused(), "grow key");

  // A search finds a backslash and any script, and a new key with a name in use says so.
  await client.putAll(["text/C:\\data", `text/${words}`].map((key) => [key, ""] as const));
  await page.goto(`${url}/#keys`);
  for (const [text, match] of [
    [":\\d", "data"],
    ["می\u200cخ", words],
  ] as const) {
    await page.getByLabel("Search keys").fill(text);
    await see("[aria-label=Matches] a", match);
  }
  await page.getByLabel("Search keys").fill("");
  await click("New key");
  await page.locator("[name=key]").fill("secret");
  await click("Review");
  await see("dialog .warning", "already exists");
  await click("Back");
  page.once("dialog", (question) => question.accept());
  await click("Cancel");
  await closed();

  // The tree recovers from an outage, and shows a linked key that is beyond its first rows.
  await page.route("**/v1/kv?*", (route) => route.abort());
  await click("Reload");
  await see(".tree [role=alert]", "not responding");
  await client.putAll(Array.from({ length: 150 }, (_, index) => [`long/${100 + index}`, ""] as const));
  await page.unroute("**/v1/kv?*");
  await see(".folder", "long/");
  await page.setViewportSize({ width: 1280, height: 844 });
  await page.goto(`${url}/#keys?at=long/249`);
  await see(".tree [aria-current=true]", "249");
  await page.setViewportSize({ width: 390, height: 844 });

  // Deleting a folder removes no key that its preview lacked.
  await client.putAll(["jobs/a", "jobs/b"].map((key) => [key, "old"] as const));
  await page.goto(`${url}/#keys`);
  await click("Reload");
  await click("jobs/");
  await click("Delete jobs/");
  await see("dialog .value", "jobs/b");
  await client.delete("jobs/b");
  await client.put("jobs/c", "old");
  await click("Delete 2 keys");
  await see("dialog [role=alert]", "Nothing was written");
  t.equal(await stored("jobs/c"), "old");
  await click("Back");
  await closed();
  await click("Delete jobs/");
  await see("dialog .value", "jobs/c");
  await click("Delete 2 keys");
  await closed();
  t.equal(await focused(), "tree");

  // From the audit trail, only the deleted keys return. Any other plan begins with what it destroys.
  await client.putAll(["jobs/c", "jobs/d"].map((key) => [key, "new"] as const));
  await page.goto(`${url}/#audit`);
  await page.getByRole("link", { name: "See or restore them" }).first().press("Enter");
  await click("Restore…");
  await see("dialog .primary", "Restore 1 key");
  await page.getByLabel("Keep the keys that were created since").uncheck();
  await see("dialog .steps", /^overwritejobs\/c\s*deletejobs\/d\s*put backjobs\/a/);
  await page.getByLabel("Restore only the keys that were deleted").check();

  // A restore whose answer is lost reports its result when it is repeated.
  await see("dialog .primary", "Restore 1 key");
  await page.route("**/v1/restore?*", (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await click("Restore 1 key");
  await see("dialog [role=alert]", "did not finish");
  await click("Restore 1 key");
  await see("dialog .facts", /Put back1/);
  await see("dialog button", "Undo this restore…");
  t.strictSame(await Promise.all(["jobs/a", "jobs/c", "jobs/d"].map(stored)), ["old", "new", "new"]);
  await press("Escape");
  await closed();

  // An example keeps the typed prefix, and a restore of all keys needs a confirmation.
  await page.goto(`${url}/#past`);
  await see(".example", "1m ago");
  await page.getByLabel("Prefix").fill("jobs/");
  await page.getByRole("link", { name: "1m ago" }).press("Enter");
  await page.waitForURL(`${url}/#past?at=jobs/&from=1m`);
  const { revision: added } = await client.put("jobs/e", "new");
  await page.goto(`${url}/#past?from=${added - 1}`);
  await see("h1", "All keys");
  await click("Restore…");
  await see("dialog .primary[aria-disabled=true]", "Delete 1 key");
  await click("Delete 1 key");
  await page.getByLabel("I entered no prefix").check();
  t.equal(await stored("jobs/e"), "new");
  await click("Delete 1 key");
  await see("dialog h2", "Restored");
  t.equal(await stored("jobs/e"), undefined);
  await press("Escape");
  await closed();

  // A lock names its holder and its waiter.
  const held = await client.lock("nightly", { value: "db1" });
  const waiting = client.lock("nightly", { value: "db2" });
  await page.goto(`${url}/#locks`);
  await see("[aria-label=Locks] tr", /db1 holds as admin\s*db2 waits as admin/);
  await held.release();
  await (await waiting).release();

  // A token with several prefixes has all of them.
  await client.putAll(["cart/item", "conf/item", "stock/item"].map((key) => [key, "1"] as const));
  const shop = newToken("shop");
  const bytes = (text: string) => new TextEncoder().encode(text);
  await client.changeAccess({
    kind: "add-principal",
    id: "shop",
    verifier: verifierOf(shop),
    passwordHash: "",
    role: "read-write",
    prefix: bytes("cart/"),
    grants: [prefixGrant("read", bytes("conf/")), prefixGrant("read-write", bytes("stock/"))],
  });
  await client.principals({ endpoint: cluster.addresses()[2]! });
  await page.goto(`${url}/#keys`);
  await click("Sign out");
  await enter(formatToken(shop));
  await see(".entry", "stock/");
  t.strictSame(await page.locator(".entry").allInnerTexts(), ["cart/", "conf/", "stock/"]);
  await page.getByLabel("Search keys").fill("item");
  await see("[aria-label=Matches]", "cart/itemconf/itemstock/item");
  await page.goto(`${url}/#space`);
  await page.getByRole("link", { name: "stock/" }).press("Enter");
  await see("h1", "stock/");

  // An HTTP client learns that a refused write was not applied, unless an earlier attempt may still have been permitted.
  const refusalOf = async (key: string) => {
    const headers = { Authorization: `Bearer ${formatToken(shop)}`, "Idempotency-Key": key };
    return (await fetch(`${url}/v1/kv/${key}`, { method: "PUT", headers, body: "2" })).json();
  };
  t.match(await refusalOf("conf/item"), { status: 403, outcome: "not_applied" });
  const narrowed = { role: "read-write", prefix: bytes("cart/"), grants: [] } as const;
  await client.changeAccess({ kind: "set-rights", id: "shop", ...narrowed });
  await page.goto(`${url}/#keys?at=stock/item`);
  await see("[role=alert]", "your token may read only the keys below cart/");
  t.match(await refusalOf("stock/item"), { status: 403, outcome: "unknown" });

  // Without its node, the page claims no health, and leads to the other members.
  await press("1");
  await see("h1", "The cluster is healthy");
  await page.route("**/console/cluster", (route) => route.abort());
  await see("h1", "health is unknown");
  await see("[aria-label='Other consoles']", "n2");
  t.strictSame(
    await page.evaluate(
      `[...document.querySelectorAll("[aria-label='Other consoles'] a")].map((a) => a.href)`,
    ),
    cluster
      .urls()
      .slice(0, 2)
      .map((other) => `${other}/#cluster`),
  );
  await page.unroute("**/console/cluster");

  // The page follows the loss of the leader, of the majority, and of its own node.
  await press("1");
  await see(".plot", /CPU.*used \d/);
  await client.operator.handOver("n1");
  await see(".summary p", "n1 is the leader");
  await cluster.kill("n1");
  await see(".summary p", /n[23] is the leader/);
  await see("h1", "The cluster is degraded");
  await see("[aria-label=Findings] li", /n1: no answer.*systemctl status kvd/);
  await isTidy("the cluster");
  await cluster.kill("n2");
  await see("[aria-label=Findings] li", /no majority.*kvadm recover/s);
  await press("t");
  await page.reload();
  await see("h1", "unavailable");
  t.equal(await page.evaluate("getComputedStyle(document.body).colorScheme"), "dark", "the theme stays");
  await cluster.kill("n3");
  await see("[role=alert]", "No update since");
  await see("h1", "health is unknown");

  t.strictSame(complaints, []);
  await t.rejects(page.evaluate("document.body.innerHTML = 'text'"), /TrustedHTML/);
  await t.rejects(page.evaluate("fetch('data:,')"), /Failed to fetch/);
});
