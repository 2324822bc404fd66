import type protobuf from "protobufjs/minimal.js";
import { keyAccess } from "../kv/access/key-access.ts";
import {
  adminRefusal,
  backupRefusal,
  keyRefusal,
  type Rights,
  strangerRefusal,
} from "../kv/access/rights.ts";
import type { KeyInterval } from "../kv/key-record.ts";
import { readIdOnly, readTimed } from "./clients/common-fields.ts";
import { floorBody, readFloor } from "./clients/floor-fields.ts";
import { historyBody, readAge, readHistory, readWatch, watchBody } from "./clients/history-fields.ts";
import { getBody, rangeBody, readGet, readMutate, readRangeRequest } from "./clients/key-fields.ts";
import { leasesBody, readLeases } from "./clients/lease-fields.ts";
import { changeMembersBody, readChangeMembers, readHandOver } from "./clients/member-fields.ts";
import {
  changeKeysBody,
  principalsBody,
  readChangeKeys,
  readPrincipals,
} from "./clients/principal-fields.ts";
import {
  auditBody,
  loadBody,
  readAudit,
  readLoad,
  readSideLog,
  sideLogBody,
} from "./clients/report-codec.ts";
import { copyPageBody, readCopyPageRequest, readMapRequest } from "./clients/shard-codec.ts";
import { pingBody, readPing } from "./clients/status-fields.ts";
import {
  readBackupRequest,
  readChunkRequest,
  readLogRequest,
  readRecording,
  readShortenLog,
  readSnapshotRequest,
  readStateHash,
} from "./clients/storage-fields.ts";
import { type Body, encodePayload, MESSAGE_TYPE } from "./payload.ts";
import type { Request, RequestOf } from "./request-messages.ts";
import { kvd } from "./schema.generated.js";

/** How one kind of request is written and read, and which rights it needs. */
interface Declaration<Asked> {
  /** Why a principal may not ask this, naming the right that is missing; undefined when it may. */
  refusal(rights: Rights, request: Asked): string | undefined;
  encode(request: Asked): Uint8Array;
  /** The first byte of the payload. */
  readonly type: number;
  /** Reads what follows that byte; throws MalformedError. */
  read(reader: protobuf.Reader): Request;
}

type Refusal<Asked> = Declaration<Asked>["refusal"];
type Read = Declaration<never>["read"];

/** Declares a request that has the same fields as its message. */
function direct<Asked>(
  type: number,
  body: Body<Asked>,
  read: Read,
  refusal: Refusal<Asked>,
): Declaration<Asked> {
  return { type, encode: (request) => encodePayload(type, body, request), read, refusal };
}

/** Declares a request that `toBody` converts to its message. */
function converted<Asked, Properties>(
  type: number,
  [body, toBody]: readonly [Body<Properties>, (request: Asked) => Properties],
  read: Read,
  refusal: Refusal<Asked>,
): Declaration<Asked> {
  return { type, encode: (request) => encodePayload(type, body, toBody(request)), read, refusal };
}

const allowed = (): undefined => undefined;

const readsKey: Refusal<{ readonly key: Uint8Array }> = (rights, { key }) =>
  keyRefusal(rights, keyAccess("read", key));

const readsInterval: Refusal<KeyInterval> = (rights, { start, end }) =>
  keyRefusal(rights, { access: "read", start, end });

const TYPE = MESSAGE_TYPE;

/** The codec of each request and the rights that it needs. Nodes and clients both use this table. */
export const REQUESTS: { readonly [Kind in Request["kind"]]: Declaration<RequestOf<Kind>> } = {
  // The rights depend on the operation, which is decoded later: see `forbiddenChange`.
  mutate: direct(TYPE.mutateRequest, kvd.MutateRequest, readMutate, allowed),
  get: converted(TYPE.getRequest, [kvd.GetRequest, getBody], readGet, readsKey),
  history: converted(TYPE.historyRequest, [kvd.HistoryRequest, historyBody], readHistory, readsKey),
  range: converted(
    TYPE.rangeRequest,
    [kvd.RangeRequest, rangeBody],
    readRangeRequest,
    (rights, range) =>
      readsInterval(rights, range) ?? (range.alsoCounts && readsInterval(rights, range.alsoCounts)),
  ),
  watch: converted(TYPE.watchRequest, [kvd.WatchRequest, watchBody], readWatch, readsInterval),
  // A principal with a prefix sees only its own leases: see `leaseOwner`.
  leases: converted(TYPE.leasesRequest, [kvd.LeasesRequest, leasesBody], readLeases, strangerRefusal),
  floor: converted(TYPE.floorRequest, [kvd.FloorRequest, floorBody], readFloor, strangerRefusal),
  status: direct(TYPE.statusRequest, kvd.StatusRequest, readIdOnly("status"), strangerRefusal),
  map: direct(TYPE.mapRequest, kvd.MapRequest, readMapRequest, strangerRefusal),
  "copy-page": converted(
    TYPE.copyPageRequest,
    [kvd.CopyPageRequest, copyPageBody],
    readCopyPageRequest,
    adminRefusal,
  ),
  ping: converted(TYPE.pingRequest, [kvd.PingRequest, pingBody], readPing, allowed),
  cancel: direct(TYPE.cancelRequest, kvd.CancelRequest, readIdOnly("cancel"), allowed),
  principals: converted(
    TYPE.principalsRequest,
    [kvd.PrincipalsRequest, principalsBody],
    readPrincipals,
    backupRefusal,
  ),
  audit: converted(TYPE.auditRequest, [kvd.ReportRequest, auditBody], readAudit, adminRefusal),
  "side-log": converted(TYPE.sideLogRequest, [kvd.ReportRequest, sideLogBody], readSideLog, backupRefusal),
  load: converted(TYPE.loadRequest, [kvd.ReportRequest, loadBody], readLoad, adminRefusal),
  measure: direct(TYPE.measureRequest, kvd.MeasureRequest, readIdOnly("measure"), adminRefusal),
  members: direct(TYPE.membersRequest, kvd.MembersRequest, readTimed("members"), adminRefusal),
  "change-members": converted(
    TYPE.changeMembersRequest,
    [kvd.ChangeMembersRequest, changeMembersBody],
    readChangeMembers,
    adminRefusal,
  ),
  "hand-over": direct(TYPE.handOverRequest, kvd.HandOverRequest, readHandOver, adminRefusal),
  stand: direct(TYPE.standRequest, kvd.StandRequest, readTimed("stand"), adminRefusal),
  "shorten-log": direct(TYPE.shortenLogRequest, kvd.ShortenLogRequest, readShortenLog, adminRefusal),
  age: direct(TYPE.ageRequest, kvd.AgeRequest, readAge, adminRefusal),
  log: direct(TYPE.logRequest, kvd.LogRequest, readLogRequest, adminRefusal),
  "state-hash": direct(TYPE.stateHashRequest, kvd.StateHashRequest, readStateHash, adminRefusal),
  backup: direct(TYPE.backupRequest, kvd.BackupRequest, readBackupRequest, backupRefusal),
  refetch: direct(TYPE.refetchRequest, kvd.RefetchRequest, readTimed("refetch"), adminRefusal),
  "change-keys": converted(
    TYPE.changeKeysRequest,
    [kvd.ChangeKeysRequest, changeKeysBody],
    readChangeKeys,
    adminRefusal,
  ),
  recording: direct(TYPE.recordingRequest, kvd.RecordingRequest, readRecording, adminRefusal),
  snapshot: direct(TYPE.snapshotRequest, kvd.SnapshotRequest, readSnapshotRequest, backupRefusal),
  chunk: direct(TYPE.chunkRequest, kvd.ChunkRequest, readChunkRequest, backupRefusal),
};

/** The declaration of a request's kind. */
export function declarationOf(request: Request): Declaration<Request> {
  return REQUESTS[request.kind] as Declaration<Request>;
}
