import { DEFAULT_LOAD, type Load } from "../load/load.ts";

/** The path between two hosts. The loss is a share from 0 to 1, in each direction. */
export interface Path {
  readonly roundTripMs: number;
  readonly loss: number;
  readonly bytesPerSecond?: number;
}

export const NEAR: Path = { roundTripMs: 1, loss: 0 };
const ZONES: Path = { roundTripMs: 2, loss: 0 };
const FAR: Path = { roundTripMs: 40, loss: 0 };
const FAR_AND_LOSSY: Path = { ...FAR, loss: 0.01 };
/** A starved server runs only for a part of each period. */
export const STARVED = { runsMs: 10, periodMs: 200 };

type Role = "leader" | "follower";

/** One row of the bench `network`. Roles are those at the start. */
export interface Case {
  readonly name: string;
  readonly title: string;
  /** Only etcd's client runs `update-until-event`: Kubernetes' guarded update, timed until its watch event arrives. */
  readonly load: Omit<Load, "op"> & { readonly op: Load["op"] | "update-until-event" };
  /** The load of a second client, which runs on the host of the other follower. */
  readonly otherLoad?: Load;
  /** Between all sound hosts. The client is near one server, but that path has the same loss. */
  readonly path: Path;
  /** etcd's client calls only this server. A client that is `apart` is near no server, and calls the leader. */
  readonly clientAt: Role | "apart";
  /** A server that is starved, or has this path to all other hosts. */
  readonly sick?: { readonly role: Role; readonly fault: Path | "starved" };
}

const PUT: Load = { ...DEFAULT_LOAD, keys: 200, rate: 100, outstanding: 128 };
const PUT_4K: Load = { ...PUT, valueBytes: 4096 };
const BULK: Load = { ...PUT_4K, rate: 0, outstanding: 64 };
const TITLES = { leader: "the leader", follower: "a follower" };

function lossy(percent: number): Case {
  const path = { ...NEAR, loss: percent / 100 };
  return {
    name: `loss-${percent}`,
    title: `1 ms, ${percent} % loss: put`,
    load: PUT,
    path,
    clientAt: "leader",
  };
}

function distant(clientAt: Role): readonly Case[] {
  return (["put", "get"] as const).map((op) => ({
    name: `${op}-at-${clientAt}`,
    title: `40 ms: ${op} at ${TITLES[clientAt]}`,
    load: { ...PUT, op },
    path: FAR,
    clientAt,
  }));
}

function readWhileWriting(clientAt: Role): Case {
  return {
    name: `busy-get-at-${clientAt}`,
    title: `40 ms: get at ${TITLES[clientAt]}, while a follower takes puts`,
    load: { ...PUT, op: "get" },
    otherLoad: PUT,
    path: FAR,
    clientAt,
  };
}

function readBesideLargeWrites(clientAt: Role): Case {
  return {
    ...readWhileWriting(clientAt),
    name: `large-get-at-${clientAt}`,
    title: `40 ms, 20 Mbit/s: get at ${TITLES[clientAt]}, while a follower takes puts of 1 MB`,
    otherLoad: { ...PUT, keys: 1, valueBytes: 1_000_000, rate: 0, outstanding: 1 },
    path: { ...FAR, bytesPerSecond: 2_500_000 },
  };
}

function atFollower(name: string, what: "put" | "update", path: Path): Case {
  return {
    name,
    title: `${path.roundTripMs} ms: ${what === "put" ? "put" : "update and its event"} at a follower`,
    load: what === "put" ? PUT : { ...PUT, op: "update-until-event" },
    path,
    clientAt: "follower",
  };
}

function sick(role: Role, lossPercents: readonly number[]): readonly Case[] {
  const caseOf = (name: string, title: string, fault: Path | "starved"): Case => ({
    name: `${role}-${name}`,
    title: `${TITLES[role]} ${title}`,
    load: PUT_4K,
    path: NEAR,
    clientAt: role === "leader" ? "follower" : "leader",
    sick: { role, fault },
  });
  return [
    caseOf("far", "is 80 ms away", { ...NEAR, roundTripMs: 80 }),
    ...lossPercents.map((percent) =>
      caseOf(`loss-${percent}`, `loses ${percent} %`, { ...NEAR, loss: percent / 100 }),
    ),
    caseOf("starved", `runs for ${STARVED.runsMs} ms in every ${STARVED.periodMs}`, "starved"),
  ];
}

export const SECTIONS: readonly {
  readonly title: string;
  readonly note: string;
  readonly cases: readonly Case[];
}[] = [
  {
    title: "Delay and loss",
    note: "100 calls of 256 B a second. Cells have the median and p99 in ms.",
    cases: [
      lossy(1),
      lossy(5),
      ...distant("leader"),
      ...distant("follower"),
      atFollower("update-at-follower", "update", FAR),
      readWhileWriting("leader"),
      readWhileWriting("follower"),
      readBesideLargeWrites("leader"),
      readBesideLargeWrites("follower"),
      atFollower("zone-put", "put", ZONES),
      atFollower("zone-update", "update", ZONES),
    ],
  },
  {
    title: "A long, lossy path",
    note: "64 puts of 4 KiB in flight, at 40 ms and 1 % loss. Cells have the puts a second.",
    cases: [
      { name: "bulk", title: "client at the leader", load: BULK, path: FAR_AND_LOSSY, clientAt: "leader" },
      { name: "bulk-apart", title: "client 40 ms away", load: BULK, path: FAR_AND_LOSSY, clientAt: "apart" },
    ],
  },
  {
    title: "One degraded machine",
    note: "100 puts of 4 KiB a second; healthy paths have 1 ms. Cells have the median and p99 in ms.",
    cases: [
      { name: "healthy", title: "all are healthy", load: PUT_4K, path: NEAR, clientAt: "leader" },
      ...sick("follower", [30]),
      ...sick("leader", [10, 20, 30]),
    ],
  },
];
