import { DEFAULT_LOAD, type Load, type LoadResult } from "./load.ts";

/** A load of the bench `etcd-api`. Here each watcher has a connection of its own, and watches all keys. */
export interface UsersLoad {
  readonly name: string;
  readonly title: string;
  readonly load: Omit<Load, "op"> & { readonly op: "get" | "put" | "update" | "list" | "page" };
  /** For a burst: the name of the same load with 64 calls in flight. */
  readonly calm?: string;
  /** Whether kvd's own client library sends it, so that etcd cannot run it. */
  readonly isLibrary?: true;
}

/** What another client lived through during a burst. */
export interface BystanderResult extends Omit<LoadResult, "secs"> {
  readonly leasesLost: number;
  readonly leadersChanged: number;
}

const PUT = { ...DEFAULT_LOAD, op: "put", keys: 2000, connections: 6 } as const;
const GET = { ...PUT, op: "get" } as const;
const PUT_4K = { ...PUT, valueBytes: 4096 };
const PUT_64K = { ...PUT, valueBytes: 65_536 };
const UPDATE = { ...PUT_4K, op: "update", watchers: 3 } as const;

/**
 * The first load meets new nodes, and `update-usual` nodes that have compiled their code. Reads come early, because a burst
 * of writes slows the reads of etcd 3.4. Large values come last, as they fill the caches.
 */
export const USERS_LOADS: readonly UsersLoad[] = [
  { name: "update-paced", title: "update, watched, 100 a second", load: { ...UPDATE, rate: 100 } },
  { name: "get", title: "get, 256 B", load: GET },
  { name: "get-4k", title: "get, 4 KiB", load: { ...GET, valueBytes: 4096 } },
  { name: "get-one", title: "get, one at a time", load: { ...GET, outstanding: 1 } },
  {
    name: "list",
    title: "list of 2,000 × 4 KiB in pages of 500",
    load: { ...PUT_4K, op: "list", outstanding: 1 },
  },
  { name: "put", title: "put, 256 B", load: PUT },
  { name: "put-one", title: "put, one at a time", load: { ...PUT, outstanding: 1 } },
  {
    name: "watchers",
    title: "put, 8 in flight, 200 watchers",
    load: { ...PUT, outstanding: 8, watchers: 200 },
  },
  {
    name: "crowd",
    title: "put, 4 KiB, 1,000 in flight on 300 connections",
    load: { ...PUT_4K, outstanding: 1000, connections: 300 },
  },
  { name: "update", title: "update, 4 KiB, watched", load: UPDATE },
  { name: "update-usual", title: "update, watched, 50 a second", load: { ...UPDATE, rate: 50 } },
  {
    name: "update-burst",
    title: "2,000 watched updates in flight",
    load: { ...UPDATE, outstanding: 2000 },
    calm: "update",
  },
  {
    name: "library",
    title: "put, 4 KiB, 64 library clients",
    load: { ...PUT_4K, connections: 64 },
    isLibrary: true,
  },
  {
    name: "library-burst",
    title: "put, 4 KiB, 1,000 library clients",
    load: { ...PUT_4K, outstanding: 1000, connections: 1000 },
    calm: "library",
    isLibrary: true,
  },
  {
    name: "first-page",
    title: "first page of 50,000 × 1 KiB",
    load: { ...PUT, op: "page", keys: 50_000, valueBytes: 1024, outstanding: 1, fillBatchKeys: 100 },
  },
  { name: "put-64k", title: "put, 64 KiB", load: PUT_64K },
  {
    name: "put-burst",
    title: "1,000 puts of 64 KiB in flight",
    load: { ...PUT_64K, outstanding: 1000 },
    calm: "put-64k",
  },
];
