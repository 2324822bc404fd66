import type { Client } from "../../client/client.ts";
import { KvdError } from "../../core/base/errors.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import {
  type BlockEntry,
  type ByTape,
  CAPTURE_VERSION,
  type Capture,
  captureTime,
  PAGE,
  type Part,
  type RecorderHead,
} from "../../node/recorder/capture.ts";
import { hashedKey, printableKey } from "../../node/recorder/command-fields.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import { bestInformed, type PolledMember } from "../monitor/poll.ts";

/** The sample with the shortest round trip is used. */
const CLOCK_READINGS = 5;
const PAGES_AT_ONCE = 4;

export interface GatherOptions {
  readonly lastMs: number;
  /** The group whose steps to fetch. If omitted, only requests are fetched. */
  readonly group: number | undefined;
  /** Keys to show by name. */
  readonly keys?: readonly string[];
  /** Per-request timeout. */
  readonly timeoutMs: number;
}

type ReadPage = (page: number) => Promise<Uint8Array | undefined>;

/** Wall-clock time that is monotonic within this process. */
const hereMs = (): number => performance.timeOrigin + performance.now();

/** Fetches recordings from all reachable members. Rejects without admin permissions, or if none has a recording. */
export async function gatherCapture(
  client: Client,
  members: readonly PolledMember[],
  { lastMs, group, keys = [], timeoutMs }: GatherOptions,
): Promise<Capture> {
  const toMs = hereMs();
  const fromMs = toMs - lastMs;
  const gathered = await Promise.all(
    members.map(async ({ name: node, address, status }) => {
      const read: ReadPage = (page) => client.operator.recording(address, page, { timeoutMs });
      const part =
        status === undefined ? "it does not answer" : await partOf(read, fromMs, group).catch(reasonOf);
      return typeof part === "string" ? { node, reason: part } : part;
    }),
  );
  const parts = gathered.filter((one) => "head" in one);
  const missing = gathered.filter((one) => "reason" in one);
  const clusterId = bestInformed(members)?.clusterId;
  if (parts.length === 0 || clusterId === undefined) {
    const reasons = missing.map(({ node, reason }) => `${node}: ${reason}`).join("; ");
    throw new ProgramError(`no member has sent its recording (${reasons}); see the setting recorder.memory`, {
      reason: "unhealthy",
      code: "no_recording",
    });
  }
  const crypto = new SystemCrypto();
  const named = keys
    .map((key) => Buffer.from(key))
    .map((key) => [hashedKey(key, clusterId, crypto), printableKey(key)]);
  return { fromMs, toMs, group: group ?? 0, keys: Object.fromEntries(named), parts, missing };
}

/** Returns the reason if the node has no usable part. */
async function partOf(read: ReadPage, fromMs: number, group: number | undefined): Promise<Part | string> {
  const clock = await readClock(read);
  if (clock.head.version !== CAPTURE_VERSION) return `it runs ${clock.head.writer}; use that version's kvadm`;
  const index = await readJson<ByTape<BlockEntry>>(read, PAGE.index);
  const isEarly = (block: BlockEntry): boolean => captureTime(clock, block.fromMs) <= fromMs;
  const protocol =
    group === undefined
      ? []
      : await readBlocks(
          read,
          index.protocol,
          (block) => isEarly(block) && block.checkpoints.includes(group),
        );
  const requests = await readBlocks(read, index.requests, isEarly);
  const { startCount } = await readJson<RecorderHead>(read, PAGE.head);
  return startCount === clock.head.startCount
    ? { ...clock, blocks: { protocol, requests } }
    : "it restarted during the capture";
}

/** The node reads its clock at some point within the round trip. */
async function readClock(read: ReadPage): Promise<Omit<Part, "blocks">> {
  const readings = [];
  while (readings.length < CLOCK_READINGS) {
    const sentMs = hereMs();
    const head = await readJson<RecorderHead>(read, PAGE.head);
    const errorMs = (hereMs() - sentMs) / 2;
    readings.push({ head, readAtMs: sentMs + errorMs, errorMs });
  }
  return readings.reduce((best, reading) => (reading.errorMs < best.errorMs ? reading : best));
}

/** Reads backwards to the last block that `mayBegin`, so that blocks dropped meanwhile leave no gap. */
async function readBlocks(
  read: ReadPage,
  entries: readonly BlockEntry[],
  mayBegin: (block: BlockEntry) => boolean,
): Promise<readonly Uint8Array[]> {
  const wanted = entries.slice(Math.max(0, entries.findLastIndex(mayBegin))).reverse();
  const blocks: Uint8Array[] = [];
  while (wanted.length > 0) {
    for (const block of await Promise.all(wanted.splice(0, PAGES_AT_ONCE).map(({ page }) => read(page)))) {
      if (block === undefined) return blocks;
      blocks.unshift(block);
    }
  }
  return blocks;
}

async function readJson<Page>(read: ReadPage, page: number): Promise<Page> {
  return JSON.parse(new TextDecoder().decode(await read(page)));
}

function reasonOf(error: unknown): string {
  if (!(error instanceof KvdError) || error.failure.code === "forbidden") throw error;
  const { code, message } = error.failure;
  return code === "bad_request" ? message : "it has stopped responding, or its version has no recorder";
}
