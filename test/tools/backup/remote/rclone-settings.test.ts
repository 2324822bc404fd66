import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import {
  looksRemote,
  publicAddress,
  rcloneEnvironment,
  stallMsOf,
  withoutCredentials,
} from "../../../../src/tools/backup/remote/rclone-settings.ts";
import { withoutSecretSettings } from "../../../../src/tools/diagnosis/redaction.ts";
import { withDirectory } from "../../../framework/clusters/with-cluster.ts";

t.test("an address is shown without its parameters, or not at all", async (t) => {
  for (const [address, shown] of [
    ["s3:bucket/kvd/", "s3:bucket/kvd"],
    [":local:/mnt", ":local:/mnt"],
    [":s3,endpoint='http://a:1',secret_access_key=x/y,env_auth:b", ":s3:b"],
    ['box,pass="a"":,b":', "box:"],
    [":s3,endpoint=http://a:1,secret_access_key=x:b", undefined],
    [":s3,endpoint=a:1,secret_access_key=x:b", undefined],
    ["box,pass='x:b", undefined],
  ] as const)
    t.same([looksRemote(address), publicAddress(address)], [true, shown], address);
  for (const path of ["/srv/a:b", "./a:b", "backup", "s3://bucket"]) t.notOk(looksRemote(path), path);
});

t.test("credentials are removed from rclone's messages and from bundles", (t) =>
  withDirectory(async (directory) => {
    const environment = { RCLONE_CONFIG: join(directory, "conf"), AWS_SECRET_ACCESS_KEY: "second" };
    writeFileSync(environment.RCLONE_CONFIG, "[a]\nregion = north\naccess_key_id = third\n");
    const message = "fi,rst second third north https://u:p@host/a?sig=1 could not parse line: x y";
    t.equal(
      withoutCredentials(message, "a,pass='fi,rst',port=1:b", environment),
      "*** *** *** north https://***@host/a?*** could not parse line: ***",
    );
    t.notMatch(withoutSecretSettings("KVD_BACKUP_REMOTE=:azureblob,sas_url=hidden:b"), /hidden/);
  }),
);

t.test("the stall limit follows rclone's timeout, and fits a timer", async (t) => {
  const limits = [undefined, "0", "5m", "9999h"].map((text) => stallMsOf({ RCLONE_TIMEOUT: text }));
  t.same(limits, [120_000, 120_000, 600_000, 2 ** 31 - 1]);
});

t.test("rclone inherits its settings, but no filters", async (t) => {
  const filters = ["RCLONE_MAX_AGE", "RCLONE_MIN_SIZE", "RCLONE_MAX_DEPTH", "RCLONE_EXCLUDE_FROM"];
  const settings = ["RCLONE_MAX_TRANSFER", "RCLONE_BWLIMIT"];
  const names = [...filters, ...settings];
  const environment = rcloneEnvironment("a:b", Object.fromEntries(names.map((name) => [name, "1"])));
  t.same(
    names.filter((name) => name in environment),
    settings,
  );
});
