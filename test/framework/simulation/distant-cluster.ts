import { Client } from "../../../src/client/client.ts";
import type { ClientOptions } from "../../../src/client/options.ts";
import { present } from "../../../src/core/base/assert.ts";
import type { Member } from "../../../src/lab/world/member.ts";
import { CALM } from "../../../src/lab/world/simulated-network.ts";
import { virtualCluster } from "./virtual-cluster.ts";

export const ROUND_TRIP_MS = 40;

/** An encrypted cluster in virtual time, whose members are far apart. */
export async function distantCluster(size = 3, roundTripMs = ROUND_TRIP_MS) {
  const world = virtualCluster(size, 1, CALM, { transport: "encrypted", isOneHost: false });
  const { cluster, client, ended } = world;
  const { members, network, scheduler } = cluster;
  let hosts = 0;

  function setDistance(one: string, other: string, ms: number): void {
    network.slowDown(one, other, ms / 2);
    network.slowDown(other, one, ms / 2);
  }

  /** A client next to one member. By default it uses no other. */
  function clientAt(near: Member, options: Partial<ClientOptions> = { onlyEndpoints: true }): Client {
    const host = cluster.newHost(`near-${++hosts}`);
    host.start(() => undefined);
    for (const member of members) if (member !== near) setDistance(host.name, member.name, roundTripMs);
    return new Client({ endpoints: [near.address], ...options }, cluster.seams(host));
  }

  /** The number of round trips between members that a request takes, to the nearest whole one. */
  async function roundTrips(request: () => Promise<unknown>): Promise<number> {
    const startMs = scheduler.nowMs;
    return ended(request().then(() => Math.round((scheduler.nowMs - startMs) / roundTripMs)));
  }

  await ended(client.operator.setLeaderPolicy({ movesForSpeed: false }));
  for (const one of members) for (const other of members) setDistance(one.name, other.name, roundTripMs);
  // A link remembers its shortest round trip for a few seconds.
  await cluster.runFor(4000);
  const leader = world.leader();
  const [follower, other] = members.filter((member) => member !== leader);
  return {
    ...world,
    leader,
    follower: present(follower, "there is a follower"),
    other: present(other, "there is a second follower"),
    setDistance,
    clientAt,
    roundTrips,
  };
}
