import { setTimeout as sleep } from "node:timers/promises";
import { IDLE_TIMEOUT_MS } from "../../../src/client/calls/links.ts";
import { openClient } from "../../../src/client/open.ts";
import { present } from "../../../src/core/base/assert.ts";
import { EMPTY_BYTES } from "../../../src/core/base/bytes.ts";
import { MESSAGE_BYTES_MAX } from "../../../src/core/base/limits.ts";
import type { Address } from "../../../src/core/base/seams.ts";
import { isLoopback } from "../../../src/core/base/text/endpoint-text.ts";
import { Endpoint } from "../../../src/core/transport/endpoint.ts";
import type { Credentials } from "../../../src/core/transport/handshake/keyring.ts";
import { encodeRequest } from "../../../src/core/wire/client-codec.ts";
import { encodeHello } from "../../../src/core/wire/members/hello-codec.ts";
import { openSystem } from "../../../src/system/io/open-system.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { credentialsOf } from "../../framework/clusters/node-caller.ts";
import { until } from "../../framework/until.ts";

/** The links of one socket. They are opened at the same time. */
const SOCKET_LINKS = 100;
/** Rare ticks leave this process the time to read its sockets. */
const TICK_MS = 100;
/** Every link sends a keep-alive in this time. */
const IDLE_MS = IDLE_TIMEOUT_MS / 3;

export interface IdleLinks {
  /** The links of the node at the end, those of members included. */
  readonly held: number;
  /** The growth of the node's resident memory, for each link. */
  readonly bytesEach: number;
  /** The node's processor time while all links are idle. */
  readonly cores: number;
  /** Links that ended, or never came up. */
  readonly lost: number;
}

/** Opens `count` links to the first node, leaves them idle, and restarts the second node. */
export async function holdIdleLinks(cluster: DevCluster, count: number): Promise<IdleLinks> {
  const address = present(cluster.addresses()[0], "the cluster has a node");
  const observer = await openClient({ ...cluster.access, timeoutMs: 60_000 });
  const look = async () => {
    const { measures } = await observer.status(address);
    const metric = (name: string): number => present(measures?.figures.get(name), `the node reports ${name}`);
    return {
      links: metric("links"),
      bytes: metric("process_rss_bytes"),
      cpuMs: metric("process_cpu_ms"),
      atMs: metric("uptime_ms"),
    };
  };
  const empty = await look();
  const tally = { answered: 0, lost: 0 };
  const closers: (() => void)[] = [];
  try {
    for (let opened = 0; opened < count; opened += SOCKET_LINKS) {
      const links = Math.min(SOCKET_LINKS, count - opened);
      closers.push(await openLinks(address, links, credentialsOf(cluster.keyFile), tally));
      await until("the links are open", async () => tally.answered + tally.lost >= opened + links);
    }
    const full = await look();
    await sleep(IDLE_MS);
    const idle = await look();
    await cluster.restart(present(cluster.list()[1], "the cluster has a second node").id);
    await until("the member has its link back", async () =>
      (await observer.status(address)).peers.every(({ up }) => up),
    );
    return {
      held: (await look()).links,
      bytesEach: (idle.bytes - empty.bytes) / count,
      cores: (idle.cpuMs - full.cpuMs) / (idle.atMs - full.atMs),
      lost: tally.lost,
    };
  } finally {
    for (const close of closers) close();
    observer.close();
  }
}

/**
 * Opens links as a client does, and sends one request on each. Returns the function that drops them. They share a socket,
 * because the timers of 10,000 whole clients would overload this process.
 */
async function openLinks(
  to: Address,
  count: number,
  credentials: Credentials | undefined,
  tally: { answered: number; lost: number },
): Promise<() => void> {
  const { network, clock, timers, random, crypto } = await openSystem();
  const sizes = { receiveBufferBytes: network.receiveBufferBytes, messageBytesMax: MESSAGE_BYTES_MAX };
  const endpoint: Endpoint = new Endpoint(
    { ...sizes, linksMax: count, isSameHost: isLoopback, idleTimeoutMs: IDLE_TIMEOUT_MS },
    {
      random,
      crypto,
      transmit: (address, datagram) => network.send(address, datagram),
      handler: {
        judge: () => ({ kind: "ignore" }),
        onUp: (link) => endpoint.sendMessage(link, encodeRequest({ kind: "ping", id: 1 })),
        onPayload: () => tally.answered++,
        onDown: () => tally.lost++,
      },
    },
  );
  network.onDatagram((datagram, from) => {
    endpoint.receive(datagram, from, clock.nowMs());
    endpoint.flush(clock.nowMs());
  });
  const hello = encodeHello({ kind: "client", clusterId: EMPTY_BYTES });
  for (let link = 0; link < count; link++) endpoint.connect(to, hello, clock.nowMs(), credentials);
  endpoint.flush(clock.nowMs());
  const ticks = timers.every(TICK_MS, () => {
    endpoint.tick(clock.nowMs());
    endpoint.flush(clock.nowMs());
  });
  return () => {
    ticks.cancel();
    network.close();
  };
}
