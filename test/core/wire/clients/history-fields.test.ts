import t from "tap";
import { EVENTS_PAGE_MAX } from "../../../../src/core/base/limits.ts";
import { decodeReply } from "../../../../src/core/wire/client-codec.ts";
import { encodePayload, MESSAGE_TYPE } from "../../../../src/core/wire/payload.ts";
import { kvd } from "../../../../src/core/wire/schema.generated.js";
import { text } from "../../../framework/fixtures/test-state.ts";

const HEAD = { id: 1, applied: 1, revision: 9, servedBy: "n1", leader: null };
const EVENT = { key: text("a"), revision: 7, previousRevision: 5, record: null, previous: null };

function decoded(events: readonly kvd.Event.$Properties[], next = 8): unknown {
  const body = { ...HEAD, next, skip: 0, events: [...events] };
  return decodeReply(encodePayload(MESSAGE_TYPE.eventsReply, kvd.EventsReply, body));
}

t.test("invalid events are refused", async (t) => {
  t.match(decoded([EVENT]), { body: { events: [{ revision: 7, record: undefined }], next: 8 } });
  t.equal(decoded([{ ...EVENT, key: text("") }]), "an event without a key");
  t.equal(decoded([{ ...EVENT, revision: 0 }]), "revision 0 is not a positive integer");
  t.equal(
    decoded([{ ...EVENT, previousRevision: 7 }]),
    "the revision 7 of an event is not above its previous revision 7",
  );
  t.equal(decoded([EVENT], 0), "next revision 0 is not a positive integer");
});

t.test("a page with too many events is refused before memory is allocated", async (t) => {
  const tooMany = Array.from({ length: EVENTS_PAGE_MAX + 10 }, () => EVENT);
  t.match(decoded(tooMany), /more than \d+ fields/);
  const history = { ...HEAD, more: false, events: tooMany };
  t.match(
    decodeReply(encodePayload(MESSAGE_TYPE.historyReply, kvd.HistoryReply, history)),
    /more than \d+ fields/,
  );
  t.match(decoded(tooMany.slice(0, EVENTS_PAGE_MAX)), { body: { kind: "events" } });
});
