import { keyAccess } from "../kv/access/key-access.ts";
import {
  adminRefusal,
  backupRefusal,
  keyRefusal,
  type Rights,
  strangerRefusal,
} from "../kv/access/rights.ts";
import { AUDIT_QUESTION } from "../kv/audit/page.ts";
import type { KeyInterval } from "../kv/key-record.ts";
import { COPY_CURSOR } from "../kv/shards/page.ts";
import { BACKUP_USE } from "./backup-use.ts";
import { getBody, rangeBody, readGet, readMutate, readRangeRequest } from "./clients/key-fields.ts";
import { stepBody, stepField } from "./clients/member-fields.ts";
import { keyChangeBody, keyChangeField } from "./clients/principal-fields.ts";
import { consistencyBody, consistencyField } from "./clients/read-fields.ts";
import { LOAD_QUESTION, SIDE_QUESTION } from "./clients/report-codec.ts";
import { pingBody, readPing } from "./clients/status-fields.ts";
import {
  amount,
  type Checks,
  converted,
  count,
  declaredPayload,
  FLAG,
  type Generated,
  optional,
  positive,
  shaped,
  slot,
  text,
  unchecked,
} from "./declared-message.ts";
import { bytesField } from "./fields.ts";
import { SNAPSHOT_HASH } from "./members/snapshot-codec.ts";
import { type Body, encodePayload, MESSAGE_TYPE, type PayloadReader } from "./payload.ts";
import { LINEARIZABLE, type Request, type RequestOf, type Routing } from "./request-messages.ts";
import { kvd } from "./schema.generated.js";

/** The codec and required permissions for one kind of request. */
interface Declaration<Asked> extends PayloadReader<Request> {
  /** Returns an error that names the missing permission, or undefined if the request is allowed. */
  refusal(rights: Rights, request: Asked): string | undefined;
  encode(request: Asked): Uint8Array;
}

type Refusal<Asked> = Declaration<Asked>["refusal"];
type Read = Declaration<never>["read"];

/** Declares a request with hand-written `toBody` and `read` converters. */
function handWritten<Asked, Properties>(
  type: number,
  [body, toBody]: readonly [Body<Properties>, (request: Asked) => Properties],
  read: Read,
  refusal: Refusal<Asked>,
): Declaration<Asked> {
  return { type, encode: (request) => encodePayload(type, body, toBody(request)), read, refusal };
}

/** Declares a request, with a validator for each field. */
function declared<Asked extends Request, Properties extends object>(
  type: number,
  message: Generated<Properties>,
  refusal: Refusal<NoInfer<Asked>>,
  checks: NoInfer<Checks<Properties, Omit<Asked, keyof Routing>>>,
): Declaration<Asked> {
  return {
    ...declaredPayload<Asked, Properties>(type, message, checks as Checks<Properties, Asked>),
    refusal,
  };
}

// Fields common to all requests.
const untimed = <Kind extends string>(kind: Kind) => ({ kind: () => kind, id: count("id") });
const timed = <Kind extends string>(kind: Kind) => ({ ...untimed(kind), timeoutMs: amount("time-out") });
const CONSISTENCY = converted(consistencyField, consistencyBody);

const allowed = (): undefined => undefined;

const readsKey: Refusal<{ readonly key: Uint8Array }> = (rights, { key }) =>
  keyRefusal(rights, keyAccess("read", key));

const readsInterval: Refusal<KeyInterval> = (rights, { start, end }) =>
  keyRefusal(rights, { access: "read", start, end });

const TYPE = MESSAGE_TYPE;

/** The codec of each request and the permissions that it needs. Nodes and clients both use this table. */
export const REQUESTS: { readonly [Kind in Request["kind"]]: Declaration<RequestOf<Kind>> } = {
  // The permissions depend on the operation, which is decoded later: see `forbiddenChange`.
  mutate: handWritten(TYPE.mutateRequest, [kvd.MutateRequest, (request) => request], readMutate, allowed),
  get: handWritten(TYPE.getRequest, [kvd.GetRequest, getBody], readGet, readsKey),
  history: declared(TYPE.historyRequest, kvd.HistoryRequest, readsKey, {
    ...timed("history"),
    key: bytesField,
    before: count("upper bound"),
    limit: positive("limit"),
    bytesMax: positive("limit in bytes"),
    consistency: CONSISTENCY,
  }),
  range: handWritten(
    TYPE.rangeRequest,
    [kvd.RangeRequest, rangeBody],
    readRangeRequest,
    (rights, range) =>
      readsInterval(rights, range) ?? (range.alsoCounts && readsInterval(rights, range.alsoCounts)),
  ),
  watch: declared(TYPE.watchRequest, kvd.WatchRequest, readsInterval, {
    ...timed("watch"),
    start: bytesField,
    end: converted(
      ({ bounded, end }) => (bounded ? bytesField(end) : undefined),
      (end) => ({ bounded: end !== undefined, end }),
    ),
    from: count("first revision"),
    skip: count("skip"),
    previous: unchecked,
    limit: positive("limit"),
    bytesMax: positive("limit in bytes"),
    waitMs: amount("wait"),
    consistency: CONSISTENCY,
    inParts: FLAG,
    ofGroup: FLAG,
    previousTtl: FLAG,
  }),
  // A principal with a prefix sees only its own leases: see `leaseOwner`.
  leases: declared(TYPE.leasesRequest, kvd.LeasesRequest, strangerRefusal, {
    ...timed("leases"),
    from: count("first lease"),
    limit: positive("limit"),
    keysMax: count("limit of keys"),
    keysAfter: optional(bytesField),
    consistency: CONSISTENCY,
  }),
  floor: declared(TYPE.floorRequest, kvd.FloorRequest, strangerRefusal, {
    ...timed("floor"),
    consistency: CONSISTENCY,
  }),
  status: declared(TYPE.statusRequest, kvd.StatusRequest, strangerRefusal, {
    ...untimed("status"),
    checksHealth: FLAG,
  }),
  map: declared(TYPE.mapRequest, kvd.MapRequest, strangerRefusal, {
    ...timed("map"),
    known: count("epoch"),
    consistency: () => LINEARIZABLE,
  }),
  "copy-page": declared(TYPE.copyPageRequest, kvd.CopyPageRequest, adminRefusal, {
    ...timed("copy-page"),
    epoch: count("epoch"),
    cursor: shaped(COPY_CURSOR),
    consistency: () => LINEARIZABLE,
  }),
  ping: handWritten(TYPE.pingRequest, [kvd.PingRequest, pingBody], readPing, allowed),
  cancel: declared(TYPE.cancelRequest, kvd.CancelRequest, allowed, untimed("cancel")),
  principals: declared(TYPE.principalsRequest, kvd.PrincipalsRequest, backupRefusal, {
    ...timed("principals"),
    consistency: CONSISTENCY,
  }),
  audit: declared(TYPE.auditRequest, kvd.ReportRequest, adminRefusal, {
    ...timed("audit"),
    question: shaped(AUDIT_QUESTION),
    withFacts: unchecked,
    consistency: () => LINEARIZABLE,
  }),
  "side-log": declared(TYPE.sideLogRequest, kvd.ReportRequest, backupRefusal, {
    ...timed("side-log"),
    question: shaped(SIDE_QUESTION),
    withFacts: unchecked,
    consistency: () => LINEARIZABLE,
  }),
  load: declared(TYPE.loadRequest, kvd.ReportRequest, adminRefusal, {
    ...timed("load"),
    question: shaped(LOAD_QUESTION),
  }),
  measure: declared(TYPE.measureRequest, kvd.MeasureRequest, backupRefusal, untimed("measure")),
  members: declared(TYPE.membersRequest, kvd.MembersRequest, backupRefusal, timed("members")),
  "change-members": declared(TYPE.changeMembersRequest, kvd.ChangeMembersRequest, adminRefusal, {
    ...timed("change-members"),
    epoch: count("epoch"),
    step: converted(stepField, stepBody),
    dryRun: unchecked,
  }),
  "hand-over": declared(TYPE.handOverRequest, kvd.HandOverRequest, adminRefusal, {
    ...timed("hand-over"),
    to: text("name"),
  }),
  stand: declared(TYPE.standRequest, kvd.StandRequest, adminRefusal, timed("stand")),
  "shorten-log": declared(TYPE.shortenLogRequest, kvd.ShortenLogRequest, adminRefusal, {
    ...timed("shorten-log"),
    keep: count("keep"),
    shrink: FLAG,
    defragment: FLAG,
  }),
  age: declared(TYPE.ageRequest, kvd.AgeRequest, adminRefusal, { ...timed("age"), ageMs: amount("age") }),
  log: declared(TYPE.logRequest, kvd.LogRequest, adminRefusal, {
    ...timed("log"),
    from: slot("first slot"),
    limit: positive("limit"),
  }),
  "state-hash": declared(TYPE.stateHashRequest, kvd.StateHashRequest, adminRefusal, {
    ...timed("state-hash"),
    at: slot("watermark"),
    scrub: FLAG,
  }),
  backup: declared(TYPE.backupRequest, kvd.BackupRequest, backupRefusal, {
    ...untimed("backup"),
    untilMs: count("time"),
    use: optional(shaped(BACKUP_USE)),
  }),
  refetch: declared(TYPE.refetchRequest, kvd.RefetchRequest, adminRefusal, timed("refetch")),
  "change-keys": declared(TYPE.changeKeysRequest, kvd.ChangeKeysRequest, adminRefusal, {
    ...timed("change-keys"),
    change: converted(keyChangeField, keyChangeBody),
  }),
  recording: declared(TYPE.recordingRequest, kvd.RecordingRequest, adminRefusal, {
    ...timed("recording"),
    page: count("page"),
  }),
  snapshot: declared(TYPE.snapshotRequest, kvd.SnapshotRequest, backupRefusal, {
    ...timed("snapshot"),
    least: slot("least"),
    maxAgeMs: amount("age"),
  }),
  chunk: declared(TYPE.chunkRequest, kvd.ChunkRequest, backupRefusal, {
    ...timed("chunk"),
    hash: SNAPSHOT_HASH,
    index: unchecked,
  }),
};

/** Returns the declaration for a request's kind. */
export function declarationOf(request: Request): Declaration<Request> {
  return REQUESTS[request.kind] as Declaration<Request>;
}
