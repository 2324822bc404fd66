import { randomBytes } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import t from "tap";
import { freePorts } from "../../../../src/tools/dev/ports.ts";
import { Meeting } from "../../../../src/tools/migration/deployment/meeting.ts";
import { tempDirectory } from "../../../framework/scope.ts";

t.test("a file is served whole to every reader, although its path can no longer be opened", async (t) => {
  const ports = await freePorts(2, "tcp");
  const optionsOf = (name: string) => ({
    self: { name, direction: "to kvd" as const },
    addresses: new Map(ports.map((port, at) => [`n${at + 1}`, { host: "127.0.0.1", port }])),
    secret: new Uint8Array(32),
    waitMsMax: 60_000,
    job: { signal: new AbortController().signal, onProgress() {}, onNote() {} },
  });
  const [path, content] = [join(tempDirectory(t), "db"), randomBytes(1_000_000)];
  writeFileSync(path, content);
  await Meeting.during(optionsOf("n1"), async (first) => {
    await first.serve(path, Buffer.from("log"));
    rmSync(path);
    await Meeting.during(optionsOf("n2"), async (second) => {
      const copies = await Promise.all([buffer(second.fetch("n1")), buffer(second.fetch("n1"))]);
      for (const copy of [...copies, await buffer(second.fetch("n1"))]) t.ok(copy.equals(content));
      t.equal(`${await buffer(second.fetch("n1", "log"))}`, "log");
    });
  });
});
