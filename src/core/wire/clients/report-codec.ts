import {
  LOAD_GROUPINGS,
  LOAD_ORDERS,
  type LoadQuestion,
  type LoadReport,
  type Traffic,
} from "../../base/load-report.ts";
import { BOOLEAN, BYTES, listOf, oneOf, struct, TEXT, WHOLE } from "../../base/shape.ts";

// Side log requests, load requests and load reports are encoded as shapes.

export const LOAD_QUESTION = struct<LoadQuestion>({
  node: TEXT,
  by: oneOf(LOAD_GROUPINGS),
  depth: WHOLE,
  sort: oneOf(LOAD_ORDERS),
  limit: WHOLE,
});

export const SIDE_QUESTION = struct<{ from: number }>({ from: WHOLE });

const TRAFFIC_FIELDS = { reads: WHOLE, writes: WHOLE, bytes: WHOLE };

export const LOAD_REPORT = struct<LoadReport>({
  node: TEXT,
  members: listOf(TEXT),
  spanMs: WHOLE,
  isEstimate: BOOLEAN,
  total: struct<Traffic>(TRAFFIC_FIELDS),
  rows: listOf(struct({ name: BYTES, ...TRAFFIC_FIELDS })),
});
