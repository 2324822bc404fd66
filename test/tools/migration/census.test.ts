import t from "tap";
import { KEY_BYTES_MAX } from "../../../src/core/base/limits.ts";
import { Census } from "../../../src/tools/migration/census.ts";

t.test("leased keys with long names are refused once they would not fit in a node's table", async (t) => {
  const census = new Census();
  const item = { key: new Uint8Array(KEY_BYTES_MAX), value: new Uint8Array(0), lease: 1n };
  for (let count = 1; count < 78_125; count++) census.addKey(item);
  census.addKey({ ...item, lease: 0n });
  t.throws(() => census.addKey(item), /more than 78125 leases and keys .* for names of this length/);
});
