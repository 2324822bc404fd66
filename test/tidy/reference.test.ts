import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import t from "tap";
import { ERROR_CODES } from "../../src/core/base/errors.ts";

t.test("the generated reference is current", async (t) => {
  const { status, stderr } = spawnSync(process.execPath, ["scripts/make-reference.mjs", "--check"], {
    encoding: "utf8",
  });
  t.equal(status, 0, stderr);
});

t.test("the generator finds each kind of declaration", async (t) => {
  const exported = Object.keys(await import("../../src/client/open.ts"));
  const expected = {
    library: [...exported, "Operator.handOver", "PutOptions", "KeyRecord", "startTestServer"].map(
      (name) => `# ${name}\n`,
    ),
    errors: ERROR_CODES,
    kvadm: ["### kvadm member add\n"],
    kvd: [
      "| `--log-format VALUE` | the log format: text or json (default: text); or KVD_SERVER_LOG_FORMAT |",
    ],
    http: ["| PATCH | `/v1/kv/{key}` |", "| GET, HEAD | `/v1/kv/{key}/history` |", "| `/metrics` |"],
    settings: ["### http.tls.cert\n"],
    metrics: ["| `kvd_peer_up` | gauge | `peer` |", "`etcd_server_has_leader`"],
    alerts: ["## KvdNodeDown\n"],
  };
  for (const [page, parts] of Object.entries(expected)) {
    const text = readFileSync(`docs/reference/${page}.md`, "utf8");
    t.strictSame(
      parts.filter((part) => !text.includes(part)),
      [],
      page,
    );
  }
});
