import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { endpointsAt, hostOf } from "../../test/framework/machines/network.ts";
import { CACHE } from "../../test/framework/processes/checkout.ts";
import {
  type CommandLine,
  isInstalled,
  outputOf,
  scratchDirectory,
} from "../../test/framework/processes/processes.ts";
import { REPOSITORY } from "../../test/framework/repository.ts";
import { Cluster } from "./cluster.ts";
import type { Peer } from "./peer.ts";

const JARS = ["zookeeper", "zookeeper-jute", "slf4j-api", "slf4j-nop"].map(
  (name) => `/usr/share/java/${name}.jar`,
);
const CLASS_PATH = [...JARS, CACHE].join(":");
/** The heap may grow, so that it does not limit a thousand requests of 64 KiB in flight. */
const JAVA = ["java", "-Xms512m", "-Xmx2g", "-cp", CLASS_PATH] as const;
const SETTINGS = [
  "tickTime=2000",
  "initLimit=10",
  "syncLimit=5",
  "admin.enableServer=false",
  "maxClientCnxns=0",
];

export const ZOOKEEPER: Peer = {
  name: "zookeeper",
  packages: "libzookeeper-java default-jdk-headless",
  isInstalled: () => isInstalled("javac") && JARS.every(existsSync),

  async prepare() {
    await outputOf([
      "javac",
      "-cp",
      CLASS_PATH,
      "-d",
      CACHE,
      join(REPOSITORY, "bench/load/ZooKeeperGenerator.java"),
    ]);
    return /[\d.]+/.exec(await outputOf([...JAVA, "org.apache.zookeeper.Version", "--short"]))?.[0] ?? "";
  },

  async start() {
    const directory = scratchDirectory();
    const ports = await freePorts(9, "tcp");
    const clientPorts = ports.slice(0, 3);
    const endpoints = endpointsAt(clientPorts);
    const members = endpoints.map(
      (endpoint, server) =>
        `server.${server + 1}=${hostOf(server)}:${ports[3 + server]}:${ports[6 + server]};${endpoint}`,
    );
    const servers = clientPorts.map((_, server): CommandLine => {
      const data = join(directory, `n${server}`);
      mkdirSync(data);
      writeFileSync(join(data, "myid"), String(server + 1));
      writeFileSync(`${data}.cfg`, [...SETTINGS, `dataDir=${data}`, ...members].join("\n"));
      return [...JAVA, "org.apache.zookeeper.server.quorum.QuorumPeerMain", `${data}.cfg`];
    });
    return Cluster.start({
      name: this.name,
      directory,
      servers,
      endpoints,
      generator: [...JAVA, "-XX:+UseSerialGC", "ZooKeeperGenerator"],
      isLeader: async (server) => {
        const socket = connect({ host: hostOf(server), port: clientPorts[server] as number, timeout: 2000 });
        socket.on("timeout", () => socket.destroy()).write("srvr");
        const mode = /^Mode: (\w+)/m.exec(await text(socket))?.[1];
        if (mode === undefined) throw new Error("the server does not serve yet");
        return mode === "leader";
      },
    });
  },
};
