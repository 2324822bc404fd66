import t from "tap";
import { momentOf } from "../../src/base/moment.ts";

const ZONE = process.env["TZ"];
t.before(() => {
  process.env["TZ"] = "Europe/Berlin";
});
t.teardown(() => {
  if (ZONE === undefined) delete process.env["TZ"];
  else process.env["TZ"] = ZONE;
});

const meant = (text: string, now = "2031-01-17T13:00:00Z"): string | undefined =>
  momentOf(text, new Date(now))?.toISOString();

t.test("a moment is an age, a local time of day, or a date and time", async (t) => {
  for (const [text, moment] of [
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
  ] as const)
    t.equal(meant(text), moment, text);
});

t.test("a time of day is the last one that the clock has shown, also around summer time", async (t) => {
  t.equal(meant("2:30", "2031-10-26T01:00:00Z"), "2031-10-26T00:30:00.000Z", "the first of two");
  t.equal(meant("2:30", "2031-10-26T12:00:00Z"), "2031-10-26T01:30:00.000Z", "the second of two");
  t.equal(meant("2:30", "2031-03-30T12:00:00Z"), "2031-03-29T01:30:00.000Z", "the day has none");
});

t.test("any other text is no moment", async (t) => {
  const impossible = ["24:00", "14:60", "2031-02-30", "2031-13-01", "2031-01-02T25:00", "9999999999999d"];
  for (const text of ["", "41", "ago", "-10m", "yesterday", "May 5", ...impossible])
    t.equal(meant(text), undefined, text);
});
