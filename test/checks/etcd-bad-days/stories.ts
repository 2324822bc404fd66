import { setTimeout as sleep } from "node:timers/promises";
import { MEMBERS, type Store } from "./stores.ts";

/** Longer than the short lease of client.go. */
const OUTAGE_MS = 15_000;
/** With `history.age` at one second, this stands for hours. */
const IDLE_MS = 12_000;
const QUOTA_BYTES = 24 * 2 ** 20;

export interface Stage {
  readonly store: Store;
  /** The member that leads when the story begins. */
  readonly leader: number;
  /** Has the client take these steps of client.go, and notes how each one went. */
  client(...steps: string[]): Promise<void>;
}

export interface Story {
  readonly flags?: Partial<Record<Store["name"], readonly string[]>>;
  play(stage: Stage): Promise<void>;
}

/** The steps after every story. */
export const AFTERWARDS = [
  "reach the cluster",
  "watch the current revision",
  "write",
  "see every change",
  "keep the short lease",
  "keep the session",
  "hand the lock over",
];

export const STORIES: Readonly<Record<string, Story>> = {
  idle: {
    flags: { kvd: ["--history-age=1s"] },
    async play({ store, client }) {
      await sleep(IDLE_MS);
      await client("watch the current revision");
      // Each watch now has to resume at its last event.
      for (const member of MEMBERS) {
        await store.kill(member);
        store.start(member);
        await client("reach the cluster");
      }
    },
  },
  "lost-majority": {
    async play({ store, leader, client }) {
      const followers = MEMBERS.filter((member) => member !== leader);
      await Promise.all(followers.map(store.kill));
      await sleep(OUTAGE_MS / 3);
      await client("read without a leader", "open a watch");
      await sleep(OUTAGE_MS);
      followers.forEach(store.start);
    },
  },
  "frozen-node": {
    async play({ store, leader, client }) {
      store.freeze(leader);
      await sleep(OUTAGE_MS);
      await client("reach the cluster", "write", "see every change");
      store.thaw(leader);
    },
  },
  "restart-of-all": {
    async play({ store }) {
      await Promise.all(MEMBERS.map(store.kill));
      // Machines do not come back at the same time.
      store.start(0);
      await sleep(OUTAGE_MS);
      MEMBERS.slice(1).forEach(store.start);
    },
  },
  "full-store": {
    flags: {
      etcd: [`--quota-backend-bytes=${QUOTA_BYTES}`],
      kvd: [`--disk-quota=${QUOTA_BYTES / 2 ** 20}MiB`],
    },
    async play({ client }) {
      await client("fill the store");
      await sleep(OUTAGE_MS);
      await client("reach the cluster", "free the store");
    },
  },
  restore: {
    async play({ store, client }) {
      await store.saveSnapshot();
      // These writes get lost, so the client has to read everything again.
      await client("write", "start over when compacted");
      await Promise.all(MEMBERS.map(store.kill));
      await store.restoreSnapshot();
      MEMBERS.forEach(store.start);
    },
  },
};
