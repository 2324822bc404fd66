import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { withDirectory } from "../../framework/clusters/with-cluster.ts";
import { HostNetwork, noHostNetworkReason } from "../../framework/machines/host-network.ts";
import { until } from "../../framework/until.ts";
import { BareHost } from "./bare-host.ts";
import { Capture, NO_CAPTURE } from "./capture.ts";

const SECRETS = { key: "accounts/zanzibar", value: "worth-a-million-doubloons" };
const IN_CLEAR = "no-secret-at-all";
const ADDRESSES = { n1: "10.77.0.1", n2: "10.77.0.2", n3: "10.77.0.3" };

t.test(
  "three hosts find each other by name, and their traffic reveals no secret",
  {
    skip: noHostNetworkReason(),
    timeout: 300_000,
  },
  async (t) => {
    await withDirectory(async (directory) => {
      const network = await HostNetwork.open();
      t.teardown(() => network.close());
      const hosts = Object.entries(ADDRESSES).map(([name, address]) => new BareHost(network, name, address));
      const client = new BareHost(network, "client", "10.77.0.9");
      const capture = NO_CAPTURE ? undefined : await Capture.start(network, join(directory, "capture"));

      const [program = "", ...args] = network.at("client", [
        "bash",
        "-c",
        `echo ${IN_CLEAR} > /dev/udp/n1/9`,
      ]);
      spawnSync(program, args);

      const secrets = join(directory, "secrets");
      await client.run(
        "kvadm",
        "cluster",
        "new",
        ...hosts.map(({ name }) => `${name}=${name}`),
        "--out",
        secrets,
      );
      const key = join(secrets, "admin.key");
      const startOf = (host: BareHost) =>
        host.start("kvd", "start", "--data-dir", join(directory, host.name), "--http-listen", "off");
      for (const host of hosts)
        await host.run(
          "kvd",
          "init",
          join(secrets, `${host.name}.node`),
          "--data-dir",
          join(directory, host.name),
        );
      const nodes = new Map(hosts.map((host) => [host.name, startOf(host)]));
      const kvcli = (...args: string[]) =>
        client.run("kvcli", "-E", "n1,n2,n3", "--key-file", key, "--timeout", "60s", ...args);
      const kvadm = (...args: string[]) =>
        client.run("kvadm", "-E", "n1,n2,n3", "--key-file", key, "--timeout", "60s", ...args);

      await kvcli("put", SECRETS.key, SECRETS.value);
      for (const { name } of hosts)
        t.match(
          await client.run("kvcli", "-E", name, "--key-file", key, "get", SECRETS.key),
          SECRETS.value,
          name,
        );

      const leader = (await kvadm("leader", "-o", "value")).trim();
      const killed = present(nodes.get(leader), `${leader} runs`);
      killed.signal("SIGKILL");
      await killed.ended;
      await kvcli("put", "after", "the leader was killed");
      // It comes back with another address, as a host does whose lease has run out.
      network.move(leader, "10.77.0.11");
      startOf(
        present(
          hosts.find(({ name }) => name === leader),
          "it is one of them",
        ),
      );
      await until(`${leader} keeps up`, () =>
        kvadm("is-ready", leader, "-q").then(
          () => true,
          () => false,
        ),
      );

      const other = present(
        hosts.find(({ name }) => name !== leader),
        "there are others",
      ).name;
      network.unplug(other);
      await kvcli("put", "during", "a cable is out");
      network.plugIn(other);
      await until(`${other} keeps up`, () =>
        kvadm("is-ready", other, "-q").then(
          () => true,
          () => false,
        ),
      );

      if (capture === undefined) {
        t.pass("the wire told no secret", { skip: NO_CAPTURE });
        return;
      }
      const frames = await capture.stop();
      const [, secret = ""] = readFileSync(key, "utf8").trim().split(".");
      t.ok(frames.includes(IN_CLEAR), "what is sent in the clear is captured");
      for (const hidden of [SECRETS.key, SECRETS.value, secret])
        t.notOk(frames.includes(hidden), "no key, value or token");
    });
  },
);
