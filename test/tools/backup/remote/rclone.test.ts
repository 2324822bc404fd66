import { spawnSync } from "node:child_process";
import { chmodSync } from "node:fs";
import t from "tap";
import { Rclone } from "../../../../src/tools/backup/remote/rclone.ts";

t.test("a synchronous download avoids a listing that has outlasted it", async (t) => {
  const directory = t.testdir({
    rclone: '#!/bin/sh\ncat\ncase "$*" in *--no-traverse=false*) exec sleep 60;; esac\n',
  });
  chmodSync(`${directory}/rclone`, 0o755);
  const remote = new Rclone("slow:backup", { PATH: `${directory}:/usr/bin:/bin`, RCLONE_TIMEOUT: "1s" });
  const download = () => remote.downloadSync(["record"], directory);
  t.throws(download, /no progress/);
  t.doesNotThrow(download);
});

const skip = spawnSync("rclone", ["version"]).status !== 0 && "rclone is needed (Debian: rclone)";

t.test("files of the same size are compared by their content", { skip }, async (t) => {
  const directory = t.testdir({
    local: { one: { same: "abc", changed: "abc", unasked: "abc" } },
    remote: { one: { same: "abc", changed: "abd", unasked: "abd" } },
  });
  const remote = new Rclone(
    `:local:${directory}/remote`,
    { PATH: process.env["PATH"] },
    `${directory}/local`,
  );
  const { signal } = new AbortController();
  t.same(await remote.differing(["one/same", "one/changed"], signal), ["one/changed"]);
  t.same(await remote.differing(["one/same"], signal), []);
});
