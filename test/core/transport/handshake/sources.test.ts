import t from "tap";
import { Cookies } from "../../../../src/core/transport/handshake/cookies.ts";
import { SOURCES_MAX, Sources } from "../../../../src/core/transport/handshake/sources.ts";
import { TokenBucket } from "../../../../src/core/transport/handshake/token-bucket.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { SeededRandom } from "../../../framework/simulation/lossy-world.ts";

const RATE = { perSecond: 10, burst: 3 };

t.test("a bucket allows its burst, then its rate", async (t) => {
  const bucket = new TokenBucket(RATE, 0);
  const allowed = (nowMs: number, tries: number) =>
    Array.from({ length: tries }, () => bucket.take(nowMs)).filter(Boolean).length;
  t.equal(allowed(0, 10), 3);
  t.equal(allowed(99, 10), 0);
  t.equal(allowed(100, 10), 1);
  t.equal(allowed(100_000, 10), 3);
});

t.test("each source has its own bucket, an IPv6 network shares one, and memory is bounded", async (t) => {
  const sources = new Sources(RATE);
  for (let count = 0; count < 3; count++) t.ok(sources.take("10.0.0.1", 0));
  t.notOk(sources.take("10.0.0.1", 0));
  t.ok(sources.take("10.0.0.2", 0));
  for (const host of ["2001:db8::1", "2001:db8:0:0:1::", "2001:db8::2:3"]) t.ok(sources.take(host, 0));
  t.notOk(sources.take("2001:db8::4", 0));
  t.ok(sources.take("2001:db8:0:1::4", 0));
  t.ok(sources.take("::1", 0));
  for (let index = 0; index < 3 * SOURCES_MAX; index++) sources.take(`host${index}`, 0);
  t.equal(sources.size, SOURCES_MAX);
});

t.test("a cookie is valid for its address and connection, for one to two minutes", async (t) => {
  const cookies = new Cookies(new SystemCrypto(), new SeededRandom(1));
  const from = { host: "10.0.0.1", port: 5 };
  const cookie = cookies.make(from, 7, 0);
  t.ok(cookies.isGood(cookie, from, 7, 0));
  t.notOk(cookies.isGood(cookie, { ...from, port: 6 }, 7, 0));
  t.notOk(cookies.isGood(cookie, { ...from, host: "10.0.0.2" }, 7, 0));
  t.notOk(cookies.isGood(cookie, from, 8, 0));
  t.notOk(cookies.isGood(cookie.subarray(1), from, 7, 0));
  t.ok(cookies.isGood(cookie, from, 7, 60_000));
  t.notOk(cookies.isGood(cookie, from, 7, 120_000));
  const late = cookies.make(from, 7, 1_000_000);
  t.notOk(cookies.isGood(cookie, from, 7, 1_000_000));
  t.ok(cookies.isGood(late, from, 7, 1_059_000));
});
