# The examples of CLIENT.md in 0.7.0 and 0.8.0, each under the first release that has it.
- title: 0.7.0, "The client library"
  code: |
    import assert from "node:assert/strict";
    import { openClient } from "kvd/client";

    const client = await openClient({
      endpoints: ["db1.example", "db2.example", "db3.example"],
      keyFile: "admin.key", // or the token itself, as `key`
    });
    await client.put("greeting", "hello");
    const { record } = await client.get("greeting");
    assert.equal(Buffer.from(record.value).toString(), "hello");
    client.close(); // abandons any outstanding requests
- title: 0.7.0, "Reading"
  code: |
    await client.put("app/a", "1");
    await client.put("app/b", "2");

    const { record, revision } = await client.get("app/a"); // record is undefined if the key is absent
    assert.equal(record.version, 1); // the number of puts since the key was created
    assert.ok(record.modRevision <= revision); // modRevision is the key's last change; revision is the store's

    const keys = [];
    for await (const { key } of client.scan({ prefix: "app/", keysOnly: true })) keys.push(Buffer.from(key).toString());
    assert.deepEqual(keys, ["app/a", "app/b"]);
- title: 0.7.0, "Reading"
  code: |
    const { revision } = await client.put("app/c", "3");

    // The data is at least as new as anything that this client has seen, whichever node answers.
    await client.get("app/c", { consistency: "sequential" });

    // The data is at most two seconds old, and includes this revision.
    await client.get("app/c", { consistency: "stale", maxStalenessMs: 2_000, minRevision: revision });
- title: 0.7.0, "Writing one key"
  code: |
    const created = await client.put("config", "v1", { ifAbsent: true });

    // Writes only if the key has not changed since it was read.
    const changed = await client.put("config", "v2", { ifRevision: created.revision, previous: true });
    assert.equal(Buffer.from(changed.previous.value).toString(), "v1");

    try {
      await client.put("config", "v3", { ifRevision: created.revision });
    } catch (error) {
      assert.equal(error.failure.code, "condition_failed");
      assert.equal(error.failure.conflict.revision, changed.revision); // the key's current revision, or 0 if it is absent
    }

    await client.delete("config", { ifValue: "v2" });
- title: 0.7.0, "Read-modify-write"
  code: |
    const { value } = await client.modify("visits", { op: "incr" });
    assert.equal(Buffer.from(value).toString(), "1");
    await client.modify("visits", { op: "incr", argument: 9007199254740993n }); // 64 bits, as a bigint

    await client.modify("profile", { op: "json-merge", argument: '{"name":"Ada","age":36}' });
    const merged = await client.modify("profile", { op: "json-merge", argument: '{"age":null}' });
    assert.equal(Buffer.from(merged.value).toString(), '{"name":"Ada"}');

    await client.put("colour", "blue");
    await client.modify("colour", { op: "cas", expected: "blue", argument: "green" }, { value: false });
- title: 0.7.0, "Transactions"
  code: |
    const { revision } = await client.putAll([["account/1", "70"], ["account/2", "30"]]); // both keys get the same revision

    const moved = await client.txn({
      if: [
        { key: "account/1", value: "70" },
        { key: "account/2", revision },
        { key: "frozen", exists: false },
      ],
      do: [{ put: "account/1", value: "60" }, { put: "account/2", value: "40" }],
      else: [{ get: "account/1" }, { get: "account/2" }],
    });
    assert.equal(moved.succeeded, true); // false if the else branch ran
    assert.equal(moved.answers.length, 2);
- title: 0.7.0, "Deleting a range"
  code: |
    await client.putAll([["tmp/a", ""], ["tmp/b", ""], ["tmp/c", ""]]);
    const guarded = client.deleteRange({ prefix: "tmp/", expectedCount: 2 });
    const refused = await guarded.catch((error) => error);
    assert.equal(refused.failure.conflict.count, 3);

    const { count } = await client.deleteRange({ start: "tmp/a", end: "tmp/c" }); // the end is exclusive
    assert.equal(count, 2);
- title: 0.7.0, "Expiring keys and leases"
  code: |
    await client.put("session/ada", "here", { ttlMs: 60_000 });
    const { timeLeftMs } = await client.get("session/ada");
    assert.ok(timeLeftMs > 50_000 && timeLeftMs <= 60_000);

    await client.touch("session/ada", 120_000); // changes only the TTL; the key must have no lease
    await client.put("session/ada", "away", { keepTtl: true }); // changes the value, and keeps the expiry
    await client.put("session/ada", "stays"); // a put without options removes the TTL
    assert.equal((await client.get("session/ada")).timeLeftMs, undefined);
- title: 0.7.0, "Expiring keys and leases"
  code: |
    const { leaseId } = await client.grantLease({ ttlMs: 30_000 });
    await client.put("worker/7", "10.0.0.7", { leaseId });

    const held = await client.holdLease(leaseId); // keeps the lease alive from here on
    held.lost.addEventListener("abort", () => {
      // stop the work
    });

    assert.equal((await client.lease(leaseId)).lease.keyCount, 1);

    held.stop(); // stops renewing the lease; to end it at once, also revoke it:
    await client.revokeLease(leaseId);
    assert.equal((await client.get("worker/7")).record, undefined);
    await assert.rejects(client.keepLeaseAlive(leaseId)); // lease_not_found
- title: 0.7.0, "Watching"
  code: |
    const watch = client.watch({ prefix: "jobs/" });
    const first = await watch.started; // every later write is reported

    await client.put("jobs/1", "new");
    await client.putAll([["jobs/2", "new"], ["jobs/3", "new"]]);
    await client.delete("jobs/1");

    const seen = [];
    for await (const event of watch) {
      seen.push(`${event.kind} ${Buffer.from(event.key)} ${event.revision - first}`);
      if (event.kind === "delete") break; // leaving the loop ends the watch
    }
    assert.deepEqual(seen, ["put jobs/1 0", "put jobs/2 1", "put jobs/3 1", "delete jobs/1 2"]);
- title: 0.7.0, "Locks and elections"
  code: |
    const lock = await client.lock("backup", { ttlMs: 15_000, value: "host-7" }); // waits until it is free
    await client.put("backup/state", "running", { fence: lock.fence });
    assert.ok(lock.heldForMs > 0); // how long the lock lasts without contact to the cluster

    assert.equal(await client.tryLock("backup"), undefined); // already held
    const { holder, waiters } = await client.lockHolder("backup");
    assert.equal(holder.token, lock.token);
    assert.equal(waiters, 0);

    await lock.release();
    const late = await client.put("backup/state", "done", { fence: lock.fence }).catch((error) => error);
    assert.equal(late.failure.code, "fenced");
- title: 0.7.0, "Locks and elections"
  code: |
    const leadership = await client.campaign("office", "10.0.0.7"); // waits until it leads
    await leadership.proclaim("10.0.0.8"); // publishes a new value

    for await (const leader of client.observe("office")) { // yields now and at each change (undefined if nobody leads)
      assert.equal(Buffer.from(leader.value).toString(), "10.0.0.8");
      break;
    }
    await leadership.resign();
- title: 0.7.0, "Reading the past"
  code: |
    await client.put("price", "10");
    const { revision } = await client.put("price", "12");
    await client.delete("price");

    const { record } = await client.get("price", { revision });
    assert.equal(Buffer.from(record.value).toString(), "12");
    assert.equal((await client.count({ prefix: "price", revision })).count, 1); // fetches no key

    const changes = [];
    for await (const change of client.history("price")) changes.push(change); // newest first
    assert.deepEqual(changes.map(({ kind }) => kind), ["delete", "put", "put"]);
    assert.ok((await client.revisionAt(changes[1].time, { key: "price" })).revision >= revision);
- title: 0.7.0, "Diff and undo"
  code: |
    await client.put("app/colour", "green");
    const { before } = await client.deleteRange({ prefix: "app/" });

    for await (const { kind } of await client.diff({ prefix: "app/", from: before })) assert.equal(kind, "deleted");

    const restore = await client.restore({ prefix: "app/", from: before }); // from may also be a Date
    for await (const { action } of restore.plan()) assert.equal(action, "put"); // changes nothing
    for await (const { action } of restore.apply()) assert.equal(action, "put"); // "leave" if the key changed after the plan
    assert.ok((await client.get("app/colour")).record);
- title: 0.7.0, "Errors and retries"
  code: |
    import { parseRequestId } from "kvd/client";

    let again = {};
    for (;;) {
      try {
        await client.modify("balance", { op: "incr", argument: 5 }, again);
        break;
      } catch (error) {
        const { outcome, retryable } = error.failure;
        if (outcome !== "unknown" || !retryable) throw error;
        again = { requestId: parseRequestId(error.requestId) }; // a string that you can store
      }
    }
- title: 0.8.0, "The client library"
  code: |
    import assert from "node:assert/strict";
    import { openClient } from "kvd/client";

    const client = await openClient({
      endpoints: ["db1.example", "db2.example", "db3.example"],
      keyFile: "admin.key", // or the token itself, as `key`
    });
    await client.put("greeting", "hello");
    assert.equal(await client.getText("greeting"), "hello");
    client.close(); // abandons any outstanding requests
- title: 0.8.0, "Recipes"
  code: |
    import { json } from "kvd/client";

    await client.putJson("app/config", { workers: 4 });

    for await (const event of client.watch({ key: "app/config", now: true })) {
      const config = json(event) ?? { workers: 1 }; // the default, if the key is deleted
      assert.equal(config.workers, 4);
      break; // a real program applies it, and stays in the loop
    }
- title: 0.8.0, "Recipes"
  code: |
    const lock = await client.lock("mailer");
    try {
      for (let batch = 1; batch <= 3 && lock.isHeld; batch++) // pass the signal lock.lost to work that can be aborted
        await client.putJson("mail/sent", batch, { fence: lock.fence }); // refused once another worker has the lock
    } finally {
      await lock.release();
    }
    assert.equal(await client.getJson("mail/sent"), 3);
- title: 0.8.0, "Recipes"
  code: |
    import { text } from "kvd/client";

    const { leaseId } = await client.grantLease({ ttlMs: 10_000 });
    await client.holdLease(leaseId); // register again if its signal `lost` fires
    await client.put("services/web/a", "10.0.0.7:80", { leaseId });

    const instances = new Map();
    for await (const event of client.watch({ prefix: "services/web/", now: true })) {
      if (event.kind === "put") instances.set(text(event.key), text(event));
      if (event.kind === "delete") instances.delete(text(event.key));
      break; // a real program stays in the loop
    }
    assert.deepEqual([...instances.values()], ["10.0.0.7:80"]);
- title: 0.8.0, "Recipes"
  code: |
    const day = new Date().toISOString().slice(0, 10);
    const isFirst = async () => text(await client.modify(`report/${day}`, { op: "incr" }, { ttlMs: 48 * 3_600_000 })) === "1";

    assert.equal(await isFirst(), true); // this host runs the job
    assert.equal(await isFirst(), false);
- title: 0.8.0, "Text and JSON"
  code: |
    import { json, text } from "kvd/client";

    await client.putJson("user/1", { name: "Ada" });
    assert.deepEqual(await client.getJson("user/1"), { name: "Ada" }); // in TypeScript: getJson<User>("user/1")
    assert.equal(await client.getText("user/2"), undefined);

    for await (const item of client.scan({ prefix: "user/" })) assert.deepEqual([text(item.key), json(item).name], ["user/1", "Ada"]);
- title: 0.8.0, "Reading"
  code: |
    await client.put("app/a", "1");
    await client.put("app/b", "2");

    const { record, revision } = await client.get("app/a"); // record is undefined if the key is absent
    assert.equal(record.version, 1); // the number of puts since the key was created
    assert.ok(record.modRevision <= revision); // modRevision is the key's last change; revision is the store's

    const keys = [];
    for await (const { key } of client.scan({ prefix: "app/", keysOnly: true })) keys.push(text(key));
    assert.deepEqual(keys, ["app/a", "app/b"]);
- title: 0.8.0, "Writing one key"
  code: |
    const created = await client.put("config", "v1", { ifAbsent: true });

    // Writes only if the key has not changed since it was read.
    const changed = await client.put("config", "v2", { ifRevision: created.revision, previous: true });
    assert.equal(text(changed.previous), "v1");

    try {
      await client.put("config", "v3", { ifRevision: created.revision });
    } catch (error) {
      assert.equal(error.failure.code, "condition_failed");
      assert.equal(error.failure.conflict.revision, changed.revision); // the key's current revision, or 0 if it is absent
    }

    await client.delete("config", { ifValue: "v2" });
- title: 0.8.0, "Read-modify-write"
  code: |
    const { value } = await client.modify("visits", { op: "incr" });
    assert.equal(text(value), "1");
    await client.modify("visits", { op: "incr", argument: 9007199254740993n }); // 64 bits, as a bigint

    await client.modify("profile", { op: "json-merge", argument: '{"name":"Ada","age":36}' });
    const merged = await client.modify("profile", { op: "json-merge", argument: '{"age":null}' });
    assert.equal(text(merged), '{"name":"Ada"}');

    await client.put("colour", "blue");
    await client.modify("colour", { op: "cas", expected: "blue", argument: "green" }, { value: false });
- title: 0.8.0, "Watching"
  code: |
    const watch = client.watch({ prefix: "jobs/" });
    const first = await watch.started; // every later write is reported

    await client.put("jobs/1", "new");
    await client.putAll([["jobs/2", "new"], ["jobs/3", "new"]]);
    await client.delete("jobs/1");

    const seen = [];
    for await (const event of watch) {
      seen.push(`${event.kind} ${text(event.key)} ${event.revision - first}`);
      if (event.kind === "delete") break; // leaving the loop ends the watch
    }
    assert.deepEqual(seen, ["put jobs/1 0", "put jobs/2 1", "put jobs/3 1", "delete jobs/1 2"]);
- title: 0.8.0, "Locks and elections"
  code: |
    const leadership = await client.campaign("office", "10.0.0.7"); // waits until it leads
    await leadership.proclaim("10.0.0.8"); // publishes a new value

    for await (const leader of client.observe("office")) { // yields now and at each change (undefined if nobody leads)
      assert.equal(text(leader), "10.0.0.8");
      break;
    }
    await leadership.resign();
- title: 0.8.0, "Reading the past"
  code: |
    await client.put("price", "10");
    const { revision } = await client.put("price", "12");
    await client.delete("price");

    const { record } = await client.get("price", { revision });
    assert.equal(text(record), "12");
    assert.equal((await client.count({ prefix: "price", revision })).count, 1); // fetches no key

    const changes = [];
    for await (const change of client.history("price")) changes.push(change); // newest first
    assert.deepEqual(changes.map(({ kind }) => kind), ["delete", "put", "put"]);
    assert.ok((await client.revisionAt(changes[1].time, { key: "price" })).revision >= revision);
