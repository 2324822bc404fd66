import { toHex } from "../../../base/bytes.ts";
import { KvdError } from "../../../base/errors.ts";
import { type Slot, slot } from "../../../base/ids.ts";
import { LayoutError } from "../../../base/layout.ts";
import type { Address } from "../../../base/seams.ts";
import type { Client } from "../../../client/client.ts";
import { formatEndpoint } from "../../../client/endpoint-text.ts";
import { SystemCrypto } from "../../../io/system-crypto.ts";
import type { SnapshotManifest } from "../../../storage/snapshot.ts";
import { SnapshotFileWriter } from "../../../storage/snapshot-file.ts";
import { decodeManifest } from "../../../storage/snapshot-manifest.ts";
import { WholeFile } from "../../files/whole-file.ts";
import { formatBytes } from "../../monitor/status-table.ts";
import { leaderOf, type Surveyed, surveyMembers } from "../../monitor/survey.ts";
import type { Command, Run } from "../../program/command.ts";
import { EXIT_CODES } from "../../program/exit-codes.ts";
import { ProgramError, usageError } from "../../program/program-error.ts";
import type { Result } from "../../program/result.ts";
import { EndSignals } from "../../program/signals.ts";
import { snapshotProblem } from "../../recovery/snapshot-input.ts";
import { endpointsOf, namedTimeoutOf, timeoutOf, withClient } from "../../session/session.ts";
import { parseDuration } from "../../syntax/duration.ts";
import { ProgressLine } from "../../terminal/progress-line.ts";

/** The default timeout of each request. A chunk may come from a busy disk. */
const TIMEOUT_MS = 30_000;
/** Followers that are no further behind than this are up to date. */
const LAG_SLOTS_MAX = 1000;

export const saveSnapshot: Command = {
  usage: "save <file>",
  describe: "save all keys, leases and principals of a running cluster, at one revision",
  positionals: { file: { type: "string", describe: "the file to write; - writes to stdout" } },
  options: {
    "max-age": {
      type: "string",
      describe: "reuse an existing snapshot if it has every change older than this",
    },
    force: { type: "boolean", describe: "overwrite an existing file" },
  },
  examples: [
    ["$0 snapshot save kvd.snap", "save all acknowledged writes, from a follower"],
    ["$0 snapshot save -E 127.0.0.1:7402 kvd.snap", "from that node"],
    ["$0 snapshot save - --max-age 1h | gzip > kvd.snap.gz", "accept a snapshot up to an hour old"],
  ],
  run: save,
};

/** Where the bytes of a snapshot go. */
interface Sink {
  write(bytes: Uint8Array): Promise<void>;
  finish(): Promise<void>;
  abandon(): Promise<void>;
}

/** The node to fetch from, and how recent its snapshot must be. */
interface Source {
  readonly address: Address;
  readonly least: Slot;
  readonly maxAgeMs: number;
}

interface Saved {
  readonly manifest: SnapshotManifest;
  readonly node: string;
}

async function save(run: Run): Promise<Result> {
  const file = run.args.text("file");
  const maxAge = run.args.optionalText("max-age");
  const maxAgeMs = maxAge === undefined ? 0 : parseDuration(maxAge, "--max-age");
  if (file === "-" && run.terminal.isOutputTty) {
    throw usageError("cannot write a snapshot to a terminal: name a file, or redirect standard output");
  }
  const interruption = new EndSignals();
  const { signal } = interruption;
  try {
    const saved = await withClient(run, async (client) => {
      const source = await sourceOf(run, client, maxAgeMs);
      const sink = file === "-" ? standardOutput(run) : await WholeFile.create(file, run.args.flag("force"));
      try {
        const done = await pull(run, client, { source, sink, signal });
        await sink.finish();
        return done;
      } finally {
        await sink.abandon();
      }
    });
    return resultOf(file, saved);
  } catch (error) {
    const exitCode = interruption.status;
    if (exitCode === undefined) throw snapshotProblem(error, file);
    throw new ProgramError("interrupted; nothing was saved", { exitCode, code: "interrupted", cause: error });
  } finally {
    interruption.release();
  }
}

async function pull(
  run: Run,
  client: Client,
  { source, sink, signal }: { readonly source: Source; readonly sink: Sink; readonly signal: AbortSignal },
): Promise<Saved> {
  const { address, ...recent } = source;
  const isQuiet = run.args.flag("quiet");
  const progress = new ProgressLine(run.terminal, () => performance.now());
  const limits = { timeoutMs: namedTimeoutOf(run) ?? TIMEOUT_MS, signal };
  const crypto = new SystemCrypto();
  try {
    if (!isQuiet) progress.show(undefined, `a snapshot is being made by ${formatEndpoint(address)}`);
    const snapshot = await client.operator.snapshot(address, { ...recent, ...limits });
    const manifest = manifestOf(crypto, snapshot.manifest);
    const writer = new SnapshotFileWriter(crypto, manifest);
    await sink.write(writer.header());
    let written = 0;
    for await (const chunk of snapshot.chunks()) {
      signal.throwIfAborted();
      await sink.write(writer.chunk(chunk));
      written++;
      const text = `${formatBytes(manifest.bytes)} from ${snapshot.servedBy}`;
      if (!isQuiet) progress.show(written / manifest.chunks, text);
    }
    await sink.write(writer.trailer());
    return { manifest, node: snapshot.servedBy };
  } finally {
    progress.clear();
  }
}

/** Prefers a single named endpoint, then an up-to-date follower, then the most advanced member. */
async function sourceOf(run: Run, client: Client, maxAgeMs: number): Promise<Source> {
  const members = await surveyMembers(client, timeoutOf(run));
  const named = run.args.has("endpoints") ? await endpointsOf(run) : [];
  const address = named.length === 1 && named[0] !== undefined ? named[0] : bestOf(members).address;
  const acknowledged = await watermarkOf(run, client);
  if (acknowledged !== undefined) return { address, least: acknowledged, maxAgeMs };
  const asked = members.find(({ endpoint }) => endpoint === formatEndpoint(address));
  return { address, least: asked?.status?.applied ?? slot(0), maxAgeMs };
}

/** Warns and returns undefined if no quorum answers. */
async function watermarkOf(run: Run, client: Client): Promise<Slot | undefined> {
  try {
    return await client.operator.watermark({ timeoutMs: timeoutOf(run) });
  } catch (error) {
    if (!(error instanceof KvdError && error.failure.retryable)) throw error;
    const why = "no quorum answers: saving one node's state, which may not be the latest";
    if (!run.args.flag("quiet")) run.terminal.err(`kvadm: ${why}\n`);
    return undefined;
  }
}

function bestOf(members: readonly Surveyed[]): Surveyed {
  const appliedOf = ({ status }: Surveyed): number => status?.applied ?? 0;
  const answering = members.filter(({ status }) => status !== undefined);
  const [first] = answering.toSorted((left, right) => appliedOf(right) - appliedOf(left));
  if (first === undefined) {
    throw new ProgramError("no member answers", { exitCode: EXIT_CODES.notApplied, code: "no_answer" });
  }
  const leader = leaderOf(members);
  const least = appliedOf(first) - LAG_SLOTS_MAX;
  // Spare the leader.
  return answering.find((member) => member !== leader && appliedOf(member) >= least) ?? first;
}

function manifestOf(crypto: SystemCrypto, encoded: Uint8Array): SnapshotManifest {
  try {
    return decodeManifest(crypto, encoded);
  } catch (error) {
    if (!(error instanceof LayoutError)) throw error;
    const message = `this kvadm cannot read the node's snapshot (${error.message}): use the node's version`;
    throw new ProgramError(message, { exitCode: EXIT_CODES.unsafe, code: "other_format", cause: error });
  }
}

function standardOutput({ terminal }: Run): Sink {
  let isLost = false;
  // A truncated snapshot must not look like a success.
  terminal.whenOutputLost(() => {
    isLost = true;
    // The error may arrive after the last write.
    process.exitCode = EXIT_CODES.local;
  });
  const write = async (bytes: Uint8Array): Promise<void> => {
    terminal.out(bytes);
    await terminal.flushed().catch(() => undefined);
    if (!isLost) return;
    const message = "standard output was closed before the snapshot was complete";
    throw new ProgramError(message, { exitCode: EXIT_CODES.local, code: "output" });
  };
  return { write, finish: () => write(new Uint8Array(0)), abandon: async () => undefined };
}

/** The result goes to stderr if stdout carries the snapshot. */
function resultOf(file: string, { manifest, node }: Saved): Result {
  const { machine } = manifest;
  const fields = {
    file,
    node,
    cluster_id: toHex(manifest.clusterId),
    watermark: Number(manifest.watermark),
    revision: machine.revision,
    cluster_time: new Date(machine.timeMs).toISOString(),
    keys: machine.keyCount,
    chunks: manifest.chunks,
    bytes: manifest.bytes,
    hash: toHex(manifest.hash),
  };
  const name = file === "-" ? "kvadm: saved" : file;
  const text = `${name}: ${formatBytes(fields.bytes)}, ${fields.keys} keys at revision ${fields.revision}, from ${node}\n`;
  return { kind: "snapshot_saved", json: fields, text, toStderr: file === "-" };
}
