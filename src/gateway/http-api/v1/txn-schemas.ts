import {
  COUNT,
  FLAG,
  ITEM,
  LEASE_ID,
  list,
  object,
  octets,
  orNull,
  RECORD_FIELDS,
  reference,
  TEXT,
} from "../http/schemas.ts";
import { MODIFICATION, OPS } from "../simple/simple-modify.ts";

export const RELATIONS = ["=", "!=", "<", ">"] as const;
export const STEPS = ["put", "delete", "delete-range", "get", "range", "txn", ...OPS] as const;

const INTERVAL = { ...octets("prefix"), ...octets("start"), ...octets("end") };
export const COMPARE = object({
  ...octets("key"),
  ...INTERVAL,
  "exists?": FLAG,
  ...octets("value"),
  "value?": { oneOf: [TEXT, { type: "integer" }] },
  "version?": COUNT,
  "revision?": COUNT,
  "create_revision?": COUNT,
  "lease?": LEASE_ID,
  "is?": { enum: RELATIONS },
});
export const STEP = reference("TxnOperation");
export const ANSWERS = list(reference("TxnAnswer"));

const OPERATION = object({
  op: { enum: STEPS },
  ...octets("key"),
  ...octets("value"),
  ...MODIFICATION,
  "ttl?": TEXT,
  "lease?": LEASE_ID,
  "keep_ttl?": FLAG,
  "keep_value?": FLAG,
  "keep_lease?": FLAG,
  "prev?": FLAG,
  ...INTERVAL,
  "all?": FLAG,
  "limit?": COUNT,
  "keys_only?": FLAG,
  "count?": FLAG,
  "compare?": list(COMPARE),
  "then?": list(STEP),
  "else?": list(STEP),
});

const RECORD = object({ ...octets("value"), ...RECORD_FIELDS });
const ANSWER = {
  oneOf: [
    object({
      op: { const: "put" },
      ...octets("key"),
      create_revision: COUNT,
      version: COUNT,
      "previous?": RECORD,
    }),
    object({ op: { const: "delete" }, ...octets("key"), deleted: FLAG, "previous?": RECORD }),
    object({ op: { const: "delete-range" }, deleted: COUNT }),
    object({ op: { const: "get" }, ...octets("key"), record: orNull(RECORD) }),
    object({ op: { const: "range" }, items: list(ITEM), more: FLAG, count: orNull(COUNT) }),
    object({ op: { const: "txn" }, succeeded: FLAG, answers: ANSWERS }),
  ],
};

/** Transactions nest, so these schemas need names. */
export const TXN_SCHEMAS = { TxnOperation: OPERATION, TxnAnswer: ANSWER };
