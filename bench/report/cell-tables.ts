import { type Cell, type Measurements, type Ratios, ratiosOf } from "../cluster/cell.ts";
import type { Floor, StepTimes } from "../cluster/floor.ts";
import type { Schedule } from "../cluster/rounds.ts";
import { keysFor } from "../load/load.ts";
import type { Table } from "./table.ts";

const OTHER_CPUS_MAX = 0.1;

/** The last setting that varies becomes the x axis of the plots. */
const SETTING_COLUMNS = {
  op: "op",
  system: "system",
  distribution: "distribution",
  readPercent: "gets %",
  watchers: "watchers",
  keys: "keys",
  nodes: "nodes",
  connections: "connections",
  valueBytes: "value bytes",
  outstanding: "outstanding",
  rate: "offered/s",
} as const;
type Setting = keyof typeof SETTING_COLUMNS;
const SETTINGS = Object.keys(SETTING_COLUMNS) as Setting[];

const MEASUREMENT_COLUMNS = {
  opsPerSecond: "ops/s",
  p50Ms: "p50 ms",
  p99Ms: "p99 ms",
  p999Ms: "p99.9 ms",
  serverCpuUsPerOp: "server CPU us/op",
  clientCpuUsPerOp: "client CPU us/op",
  bytesWrittenPerOp: "bytes written/op",
  deferredShare: "deferred",
  otherCpus: "other CPUs",
  otherProgramCpus: "other programs",
  stolenCpus: "hypervisor",
  idleCpus: "idle CPUs",
  spread: "spread",
  errors: "errors",
} as const;

/** Without these, the default table fits 80 columns. Noise and errors still show, as warnings. */
const MEASUREMENT_DETAILS = [
  "p999Ms",
  "clientCpuUsPerOp",
  "bytesWrittenPerOp",
  "deferredShare",
  "otherCpus",
  "otherProgramCpus",
  "stolenCpus",
  "idleCpus",
  "errors",
] as const;

/** The reasons not to trust these measurements. */
export function warningsOf(cells: readonly Measurements[]): readonly string[] {
  const noisy = cells.filter(({ otherCpus }) => otherCpus > OTHER_CPUS_MAX).length;
  const failing = cells.filter(({ errors }) => errors > 0).length;
  const silent = cells.filter(({ opsPerSecond }) => opsPerSecond === 0).length;
  const cold = cells.filter(({ isCold }) => isCold).length;
  const warning = (count: number, what: string): string[] =>
    count === 0 ? [] : [`Warning: ${what} in ${count} of ${cells.length} cells.`];
  return [
    ...warning(noisy, `other work used more than ${OTHER_CPUS_MAX} CPUs`),
    ...warning(failing, "requests failed, so the latencies are too low,"),
    ...warning(silent, "no request was answered"),
    ...warning(cold, "--warm-up was too short for the compilers"),
  ];
}

/** `implied` is a setting that follows from the others, and so does not split the lines of a plot. */
export function cellTable(
  cells: readonly Cell[],
  { rounds, seconds }: Schedule,
  implied?: Setting,
): Table<Cell> {
  const series = varying(cells).filter((setting) => setting !== "op" && setting !== implied);
  const x = series.pop();
  const y = ["opsPerSecond", "p50Ms", "p99Ms", "serverCpuUsPerOp"] as const;
  return {
    title: "Cells",
    notes: [`Medians of ${rounds} x ${seconds} s.`, ...warningsOf(cells)],
    columns: { ...settingColumns(cells), ...MEASUREMENT_COLUMNS },
    details: MEASUREMENT_DETAILS,
    rows: cells,
    plots: x === undefined ? { x: "op", y } : { x, y, series, facet: "op" },
  };
}

/** Divides the cells of one system by those of `base`. Both must have the same loads in the same order. */
export function ratioTable(cells: readonly Cell[], system: string, base: string): Table<Ratios> {
  const own = cells.filter((cell) => cell.system === system);
  const bases = cells.filter((cell) => cell.system === base);
  return {
    title: `Ratios of ${system} to ${base}`,
    notes: warningsOf([...own, ...bases]),
    columns: {
      ...settingColumns(own),
      opsPerSecond: "ops/s",
      p50: "p50",
      p99: "p99",
      serverCpu: "server CPU/op",
      clientCpu: "client CPU/op",
    },
    rows: own.map((cell, index) => ({
      ...Object.fromEntries(SETTINGS.map((setting) => [setting, cell[setting]])),
      ...ratiosOf(cell, [bases[index] as Cell]),
    })),
  };
}

export function floorTable(floor: Floor): Table<StepTimes & { readonly step: string }> {
  return {
    title: "Floor of this machine",
    columns: { step: "one at a time", p50Us: "p50 us", p99Us: "p99 us" },
    rows: [
      { step: "UDP round trip between two processes", ...floor.udpRoundTrip },
      { step: "fdatasync of 4 KiB", ...floor.fdatasync },
      { step: "journal commit of 1 record", ...floor.journalCommit },
      { step: "three journal commits of 1 record at once", ...floor.journalCommitThree },
      { step: "durable LMDB commit of 1 record", ...floor.lmdbCommit },
      { step: "durable LMDB commit of 64 records", ...floor.lmdbCommit64 },
    ],
  };
}

/** The settings in which the cells differ. A number of keys that follows from the value size is left out. */
function varying(cells: readonly Cell[]): Setting[] {
  const hasChosenKeys = cells.some(({ keys, valueBytes }) => keys !== keysFor(valueBytes));
  return SETTINGS.filter(
    (setting) =>
      (setting !== "keys" || hasChosenKeys) && cells.some((cell) => cell[setting] !== cells[0]?.[setting]),
  );
}

function settingColumns(cells: readonly Cell[]): Partial<Record<Setting, string>> {
  const shown: Setting[] = ["op", ...varying(cells), cells[0]?.rate === 0 ? "outstanding" : "rate"];
  return Object.fromEntries(shown.map((setting) => [setting, SETTING_COLUMNS[setting]]));
}
