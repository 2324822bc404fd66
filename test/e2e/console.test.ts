import t from "tap";
import type { Role } from "../../src/core/kv/access/principal.ts";
import { formatToken, newToken, verifierOf } from "../../src/system/io/principal-token.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { replay } from "../framework/etcd/recorded-kubernetes.ts";
import { CHROMIUM, NO_CHROMIUM, openBrowser } from "../framework/processes/browser.ts";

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
  const see = (selector: string, hasText: string | RegExp) =>
    page
      .locator(selector, { hasText })
      .first()
      .waitFor()
      .catch(async () => {
        throw new Error(`no ${selector} has ${hasText}; the page says: ${await page.innerText("body")}`);
      });
  const click = (name: string) => page.getByRole("button", { name, exact: true }).press("Enter");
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
  const enter = async (token: string) => {
    await page.getByLabel("Token").fill(token);
    await press("Enter");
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
  await press("5");
  await see(".facts", /Keys1Size/);
  await page.goto(`${url}/#audit`);
  await see(".hint", "Your token does not allow this");
  t.equal(await page.locator("header a").last().innerText(), "Locks", "it has no tabs for an admin's views");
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
  await see(".past li", /^deletedapp\/<img.*by writer.*\d\d:\d\d:\d\d$/);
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
    await click("Restore 1 key");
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
  await see(".changes li", /deletedby adminmany\/0and 209 more keys: many\/1, /);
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

  // Without its node, the page claims no health, and leads to the other members.
  await press("1");
  await see("h1", "The cluster is healthy");
  await page.route("**/console/cluster", (route) => route.abort());
  await see("h1", "health is unknown");
  await see("[aria-label='Other consoles']", "n2");
  t.strictSame(
    await page.evaluate(`[...document.querySelectorAll("[aria-label='Other consoles'] a")].map((a) => a.href)`),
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
