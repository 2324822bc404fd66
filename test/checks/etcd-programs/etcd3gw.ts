import assert from "node:assert/strict";
import { eventually, type Site } from "./site.ts";

/** Debian's packages are installed for this Python. */
export const PYTHON = "/usr/bin/python3";
export const ETCD3GW_TESTS = "etcd3gw.tests.test_etcd3gw";

/** The tests of a Python client for the JSON gateway. They expect a plain server at 127.0.0.1:2379. */
export async function checkEtcd3gw(site: Site): Promise<void> {
  await site.run("apps", "kvd init --single --data-dir node");
  site.write("kvd.yaml", "data_dir: node\nsecurity: plain\netcd:\n  listen: 127.0.0.1:2379\n");
  const node = site.start("apps", "node", "kvd start --config kvd.yaml");
  await eventually("the etcd listener is healthy", async () => {
    node.demandRunning();
    return (await site.httpStatus("http://127.0.0.1:2379/health")) === 200;
  });
  const { stderr } = await site.attempt("apps", `${PYTHON} -m unittest ${ETCD3GW_TESTS}`);
  // The tests skip themselves if they find no server. The last line would then say so.
  const [, count] = /^Ran ([1-9]\d*) tests.*\n\nOK\n/m.exec(stderr) ?? assert.fail(stderr);
  site.say(`all ${count} tests of etcd3gw pass`);
}
