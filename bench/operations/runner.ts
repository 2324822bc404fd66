import { hostOf } from "../../test/framework/machines/network.ts";
import { median } from "../cluster/cell.ts";
import { settle } from "../cluster/deferred-work.ts";
import { etcdContender, kvdContender } from "../recovery/contender.ts";
import { etcdctlDriver, kvcliDriver } from "./command-drivers.ts";
import { type Driver, IN_FLIGHT, type Operations, openConnections } from "./driver.ts";
import { etcdDriver, withEquivalents } from "./etcd-driver.ts";
import { httpDriver } from "./http-driver.ts";
import { libraryDriver } from "./library-driver.ts";
import { Store } from "./store.ts";
import type { Case, Group, Interface, Sample } from "./trial.ts";

const HTTP_PORT = 7480;
/** A cell gets further rounds until it has taken this long, its preparation included. */
const CELL_MS = 300;
const ROUNDS_MAX = 5;

/** The median of the rounds, or why there is none. */
export type Outcome = Sample | { readonly failure: string };

export interface Choice {
  readonly chosen: Case;
  readonly interfaces: readonly Interface[];
}

export interface Pass {
  /** 1 for the usual size. */
  readonly factor: number;
  readonly scale: number;
  readonly limitMs: number;
}

export interface Result {
  readonly chosen: Case;
  readonly through: Interface;
  readonly size: number;
  readonly kvd: Outcome;
  /** Undefined if etcd lacks the operation. */
  readonly etcd: Outcome | undefined;
}

interface System {
  readonly store: Store;
  open(through: Interface, server: number): Driver | Promise<Driver>;
}

/** The rounds of a case on one system, through one interface. */
interface Cell {
  readonly system: System;
  readonly through: Interface;
  readonly driver: Driver;
  readonly samples: Sample[];
  spentMs: number;
  failure?: string;
}

async function startSystems(group: Group): Promise<readonly [kvd: System, etcd: System]> {
  const [kvd, etcd] = await Promise.all([
    kvdContender(group === "library" ? {} : { hasListener: true, httpPort: HTTP_PORT }),
    etcdContender(),
  ]);
  const drivers: Record<Interface, (server: number) => Driver | Promise<Driver>> = {
    library: () => libraryDriver(kvd.cluster.system),
    kvcli: () => kvcliDriver(kvd.cluster.system),
    HTTP: (server) => httpDriver(`https://${hostOf(server)}:${HTTP_PORT}`, kvd.tls),
    "etcd API": (server) => etcdDriver(kvd.connect(server)),
  };
  return [
    { store: new Store(kvd), open: (through, server) => drivers[through](server) },
    {
      store: new Store(etcd),
      open: (through, server) =>
        withEquivalents(
          through === "kvcli" ? etcdctlDriver(etcd.etcdctlCommand(server)) : etcdDriver(etcd.connect(server)),
        ),
    },
  ];
}

/** Measures the cases of a group at one size, on new clusters. */
export async function* measureGroup(
  group: Group,
  choices: readonly Choice[],
  pass: Pass,
): AsyncIterable<Result> {
  const systems = await startSystems(group);
  for (const { store } of systems) {
    for (const { chosen } of choices)
      if (chosen.shape) await store.sharedData(chosen.shape(sizeOf(chosen, pass), scalerOf(pass)));
    await settle(store.contender.cluster, true);
  }
  for (const choice of choices) yield* await measureCase(choice, systems, pass);
  for (const { store } of systems) {
    store.reader.close();
    await store.contender.cluster.remove();
  }
}

function scalerOf({ scale }: Pass): (quantity: number) => number {
  return (quantity) => Math.ceil(quantity * scale);
}

function sizeOf({ size: [usual] }: Case, pass: Pass): number {
  return scalerOf(pass)(usual) * pass.factor;
}

async function measureCase(
  { chosen, interfaces }: Choice,
  [kvd, etcd]: readonly [System, System],
  pass: Pass,
): Promise<Result[]> {
  const cells: Cell[] = [];
  const cellOf = async (system: System, through: Interface): Promise<Cell | undefined> => {
    // One measurement of etcd's gRPC API serves all interfaces but kvcli.
    const shared = cells.find((cell) => cell.system === etcd && cell.through !== "kvcli");
    if (system === etcd && through !== "kvcli" && shared) return shared;
    const driver = await system.open(through, await system.store.contender.cluster.leader());
    if (chosen.uses && !driver[chosen.uses]) return void driver.close();
    return cells[cells.push({ system, through, driver, samples: [], spentMs: 0 }) - 1];
  };
  const rows = [];
  for (const through of interfaces) {
    const own = await cellOf(kvd, through);
    if (own) rows.push({ through, own, reference: await cellOf(etcd, through) });
  }
  // The cells take turns, because the machine's speed drifts.
  for (let round = 0; round < ROUNDS_MAX; round++)
    for (const cell of cells)
      if (cell.failure === undefined && (round < (chosen.roundsMin ?? 1) || cell.spentMs < CELL_MS))
        await runRound(chosen, cell, pass);
  for (const { driver } of cells) driver.close();
  return rows.map(({ through, own, reference }) => ({
    chosen,
    through,
    size: sizeOf(chosen, pass),
    kvd: outcomeOf(own),
    etcd: reference && outcomeOf(reference),
  }));
}

async function runRound(chosen: Case, cell: Cell, pass: Pass): Promise<void> {
  const { system, through, driver } = cell;
  const opened: Driver[] = [];
  const connect = async (client: Driver): Promise<Driver> => {
    if (chosen.uses && through !== "kvcli") await openConnections(client, IN_FLIGHT);
    return client;
  };
  const startMs = performance.now();
  try {
    const sample = await chosen.run({
      store: system.store,
      size: sizeOf(chosen, pass),
      through,
      driver: (await connect(driver)) as Operations,
      async open(server) {
        const client = await system.open(through, server);
        opened.push(client);
        return connect(client);
      },
      scaled: scalerOf(pass),
      limitMs: pass.limitMs,
    });
    cell.samples.push(sample);
  } catch (error) {
    cell.failure = error instanceof Error ? error.message : String(error);
    opened.push(driver);
  }
  for (const client of opened) client.close();
  const tookMs = performance.now() - startMs;
  cell.spentMs += tookMs;
  if (tookMs > CELL_MS) await settle(system.store.contender.cluster);
}

function outcomeOf({ failure, samples }: Cell): Outcome {
  if (failure !== undefined) return { failure };
  const of = (field: keyof Sample): number[] => samples.map((sample) => sample[field]);
  // Later rounds reuse the memory of the first.
  return { ms: median(of("ms")), cpuMs: median(of("cpuMs")), memoryMiB: Math.max(...of("memoryMiB")) };
}
