import { record, refused, stored, type Table, type Told } from "./ask.ts";

const made = (old: string | null, value: string, changed = true): Told => ({ old, new: value, changed });

/** The operations that every surface has. */
export const BASIC: Table = [
  [{ kind: "get", key: "a" }, refused("not_found")],
  [{ kind: "put", key: "a", value: "1" }, stored(1, 1, 1)],
  [{ kind: "put", key: "a", value: "zwei +%&=ü" }, stored(2, 1, 2)],
  [{ kind: "get", key: "a" }, record("zwei +%&=ü", 2, 1, 2, { ends: false })],
  [
    {
      kind: "put-all",
      entries: [
        ["b", "20"],
        ["c", ""],
      ],
    },
    { count: 2, revision: 3 },
  ],
  [{ kind: "get", key: "c" }, record("", 1, 3, 3, { ends: false })],
  [
    {
      kind: "put-all",
      entries: [
        ["b", "1"],
        ["b", "2"],
      ],
    },
    refused("bad_request"),
  ],
  [{ kind: "modify", op: "incr", key: "b", argument: "5" }, made("20", "25")],
  [
    { kind: "modify", op: "incr", key: "n", argument: "-9223372036854775808" },
    made(null, "-9223372036854775808"),
  ],
  [{ kind: "modify", op: "incr", key: "n", argument: "-1" }, refused("bad_value")],
  [{ kind: "modify", op: "incr", key: "a", argument: "1" }, refused("bad_value")],
  [{ kind: "modify", op: "max", key: "b", argument: "7" }, made("25", "25", false)],
  [{ kind: "modify", op: "min", key: "b", argument: "7" }, made("25", "7")],
  [{ kind: "modify", op: "append", key: "c", argument: "xy" }, made("", "xy")],
  [{ kind: "modify", op: "prepend", key: "c", argument: "w" }, made("xy", "wxy")],
  [{ kind: "modify", op: "set-if-absent", key: "s", argument: "first" }, made(null, "first")],
  [{ kind: "modify", op: "set-if-absent", key: "s", argument: "second" }, made("first", "first", false)],
  [{ kind: "cas", key: "s", expected: "first", value: "third" }, made("first", "third")],
  [
    { kind: "cas", key: "s", expected: "first", value: "fourth" },
    refused("condition_failed", { standsAt: 10 }),
  ],
  [{ kind: "cas", key: "absent", expected: "x", value: "y" }, refused("condition_failed", { standsAt: 0 })],
  [
    { kind: "modify", op: "json-merge", key: "j", argument: '{"a":1,"b":{"c":2}}' },
    made(null, '{"a":1,"b":{"c":2}}'),
  ],
  [
    { kind: "modify", op: "json-merge", key: "j", argument: '{"b":{"c":null}}' },
    made('{"a":1,"b":{"c":2}}', '{"a":1,"b":{}}'),
  ],
  [{ kind: "modify", op: "json-merge", key: "a", argument: "{}" }, refused("bad_value")],
  [{ kind: "put", key: "t", value: "x", ttlMs: 600_000 }, stored(1, 13, 13)],
  [{ kind: "get", key: "t" }, record("x", 1, 13, 13, { ends: true })],
  [
    { kind: "keys", after: "a", limit: 3 },
    { keys: ["b", "c", "j"], more: true },
  ],
  [
    { kind: "keys", after: "s", limit: 3 },
    { keys: ["t"], more: false },
  ],
  [{ kind: "delete", key: "a" }, { deleted: true }],
  [{ kind: "delete", key: "a" }, { deleted: false }],
  [{ kind: "put", key: "a", value: "again" }, stored(1, 15, 15)],
  [{ kind: "modify", op: "incr", key: "calls", argument: "2", ttlMs: 600_000 }, made(null, "2")],
  [{ kind: "get", key: "calls" }, record("2", 1, 16, 16, { ends: true })],
  [{ kind: "put", key: "calls", value: "7", keepTtl: true }, stored(2, 16, 17)],
  [{ kind: "modify", op: "max", key: "calls", argument: "5", ttlMs: 600_000 }, made("7", "7", false)],
  [{ kind: "get", key: "calls" }, record("7", 2, 16, 17, { ends: true })],
  [{ kind: "put", key: "calls", value: "8" }, stored(3, 16, 18)],
  [{ kind: "modify", op: "incr", key: "calls", argument: "1", ttlMs: 600_000 }, made("8", "9")],
  [{ kind: "get", key: "calls" }, record("9", 4, 16, 19, { ends: false })],
  [{ kind: "modify", op: "incr", key: "a", argument: "1", ttlMs: 600_000 }, refused("bad_value")],
  [{ kind: "put", key: "new", value: "1", keepTtl: true }, stored(1, 20, 20)],
  [{ kind: "put", key: "", isBare: true, value: "x" }, refused("bad_request")],
  [{ kind: "put", key: "k".repeat(1_920), value: "x" }, refused("too_large")],
  [{ kind: "put", key: "t", value: "x", ttlMs: 99 }, refused("bad_request")],
];
