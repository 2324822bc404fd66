import type { EventLine, JsonObject } from "../../node/recorder/trace-line.ts";

/** Logged events that duplicate information in the node's steps. */
export const TOLD_BY_STEPS: ReadonlySet<string> = new Set(
  ["became_candidate", "became_leader", "serving", "stepped_down", "following", "alarm"].flatMap((kind) => [
    kind,
    `group_${kind}`,
  ]),
);

/** Events that start or end a node's process. */
export const LIFE_EVENTS: ReadonlySet<string> = new Set(["down", "started"]);

/** Events for a request, a reply or a part of a snapshot. */
export const PAYLOAD_EVENTS: ReadonlySet<string> = new Set(["sends", "receives"]);

/** The fields of an event whose detail is JSON; undefined for any other detail. */
export function eventFields({ detail }: EventLine): JsonObject | undefined {
  if (!detail.startsWith("{")) return undefined;
  try {
    return JSON.parse(detail) as JsonObject;
  } catch {
    return undefined;
  }
}

/** An event's kind and detail. Fields appear without their names. */
export function eventText(event: EventLine): string {
  const fields = eventFields(event);
  if (fields === undefined) return `${event.kind} ${event.detail}`.trimEnd();
  const values = Object.values(fields).map((value) =>
    typeof value === "object" ? JSON.stringify(value) : value,
  );
  return [event.kind, ...values].join(" ").trimEnd();
}
