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
