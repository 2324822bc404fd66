import t from "tap";
import { pointInTimeOf } from "../../../../src/core/base/text/point-in-time.ts";

const ZONE = process.env["TZ"];
t.before(() => {
  process.env["TZ"] = "Europe/Berlin";
});
t.teardown(() => {
  if (ZONE === undefined) delete process.env["TZ"];
  else process.env["TZ"] = ZONE;
});

const meant = (text: string, now = "2031-01-17T13:00:00Z"): string | undefined =>
  pointInTimeOf(text, new Date(now))?.toISOString();

t.test("a point in time is an age, a local time of day, or a date and time", async (t) => {
  for (const [text, pointInTime] of [
    ["10m", "2031-01-17T12:50:00.000Z"],
    ["1h 30min ago", "2031-01-17T11:30:00.000Z"],
    ["14:00", "2031-01-17T13:00:00.000Z"],
    ["9:05:30.25", "2031-01-17T08:05:30.250Z"],
    ["14:05", "2031-01-16T13:05:00.000Z"],
    ["2031-01-02", "2031-01-01T23:00:00.000Z"],
    ["2031-01-02 14:05:06.789", "2031-01-02T13:05:06.789Z"],
    ["2031-01-02T14:05:06.789123Z", "2031-01-02T14:05:06.789Z"],
    ["2031-01-02T14:05-05:00", "2031-01-02T19:05:00.000Z"],
    ["2031-01-02 14:05:00 +0530", "2031-01-02T08:35:00.000Z"],
    ["Yesterday 14:05", "2031-01-16T13:05:00.000Z"],
    ["today at 9:00", "2031-01-17T08:00:00.000Z"],
    ["04:19 UTC", "2031-01-17T04:19:00.000Z"],
    ["23:30-05", "2031-01-17T04:30:00.000Z"],
    ["Jan  2 05:19:04", "2031-01-02T04:19:04.000Z"],
    ["Dec 29 05:19:04", "2030-12-29T04:19:04.000Z"],
    ["Thu Jan  2 05:19:04 UTC 2031", "2031-01-02T05:19:04.000Z"],
    ["Thu, 02 Jan 2031 05:19:04 +0200", "2031-01-02T03:19:04.000Z"],
    ["January 2, 2031 05:19", "2031-01-02T04:19:00.000Z"],
    ["02/Jan/2031:05:19:04 +0000", "2031-01-02T05:19:04.000Z"],
    ["2031-01-02 05:19:04,123+01", "2031-01-02T04:19:04.123Z"],
    ["2031-01-02 05:19:04.5 +0100 CET", "2031-01-02T04:19:04.500Z"],
    ["20310102T041904Z", "2031-01-02T04:19:04.000Z"],
    ["@1925093944.25", "2031-01-02T04:19:04.250Z"],
  ] as const)
    t.equal(meant(text), pointInTime, text);
});

t.test("a time of day means its most recent occurrence, even across daylight saving changes", async (t) => {
  t.equal(meant("2:30", "2031-10-26T01:00:00Z"), "2031-10-26T00:30:00.000Z", "the first of two");
  t.equal(meant("2:30", "2031-10-26T12:00:00Z"), "2031-10-26T01:30:00.000Z", "the second of two");
  t.equal(meant("2:30", "2031-03-30T12:00:00Z"), "2031-03-29T01:30:00.000Z", "the day has none");
});

t.test("any other text is not a valid point in time", async (t) => {
  const impossible = ["24:00", "14:60", "2031-02-30", "2031-13-01", "2031-01-02T25:00", "9999999999999d"];
  for (const text of [
    "",
    "41",
    "ago",
    "-10m",
    "yesterday",
    "May 5",
    "Foo 5 14:05",
    "14:05 IST",
    "14:05+99",
    "@1925093944250",
    ...impossible,
  ])
    t.equal(meant(text), undefined, text);
});

t.test("an ambiguous or nonexistent local time is refused with both interpretations", async (t) => {
  const twice = /occurs twice.* 2031-10-26T02:30:00\+02:00 or 2031-10-26T02:30:00\+01:00$/;
  for (const text of ["2031-10-26 02:30", "yesterday 2:30", "Oct 26 02:30:00"])
    t.throws(() => meant(text, "2031-10-27T12:00:00Z"), twice, text);
  t.throws(() => meant("2031-03-30 02:30"), /never occurs.*02:30:00\+01:00 or .*02:30:00\+02:00$/);
  t.equal(meant("2031-10-26 03:00"), "2031-10-26T02:00:00.000Z");
});
