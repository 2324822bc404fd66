import { createContext } from "preact";
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { sleep } from "../api.ts";
import { type Problem, problemOf, UNREACHABLE } from "../problem.ts";
import { useViewer } from "./viewer.ts";

/** A request and its retries can take a minute to fail. The last response must not pass for current that long. */
const OVERDUE_MS = 3_500;
const OVERDUE: Problem = {
  ...UNREACHABLE,
  detail: "the node is slow to respond, so this may be out of date",
};

/** What the header knows: whether the cluster can answer, and whether the node still accepts the token. */
export type Contact = "live" | "lost" | "refused";

/** Lists and polls load again when it changes, so nothing from before an outage looks current after it. */
export const ContactContext = createContext<Contact>("live");

/** The last response, and the error if later requests failed. */
export interface Polled<Value> {
  readonly value?: Value | undefined;
  /** When a poll received `value`. */
  readonly wallMs?: number;
  readonly problem?: Problem;
}

/**
 * Loads once per period, one request at a time, and at once when `trigger` changes. A hidden tab does not poll. Only a
 * newer response replaces the last one.
 */
export function usePoll<Value>(
  load: (last: Value | undefined) => Promise<Value>,
  periodMs: number,
  trigger?: unknown,
): Polled<Value> {
  const [polled, setPolled] = useState<Polled<Value>>({});
  const last = useRef(polled);
  const { api, now } = useViewer();
  useEffect(() => {
    let isOver = false;
    const show = (next: Polled<Value>): void => {
      if (isOver) return;
      last.current = next;
      setPolled(next);
    };
    const poll = async (): Promise<void> => {
      for (; !isOver; await untilVisible()) {
        const period = sleep(periodMs);
        const overdue = setTimeout(() => show({ problem: OVERDUE, ...last.current }), OVERDUE_MS);
        try {
          show({ value: await load(last.current.value), wallMs: now().getTime() });
        } catch (error) {
          show({ ...last.current, problem: problemOf(error) });
        }
        clearTimeout(overdue);
        await period;
      }
    };
    void poll();
    return () => {
      isOver = true;
    };
  }, [trigger, api, useContext(ContactContext)]);
  return polled;
}

/** The class of an element that shows a response, which dims it while newer requests fail. */
export function staleIf(problem: Problem | undefined): string {
  return problem === undefined ? "" : "stale";
}

/** Calls `load` initially and whenever `trigger` changes. Obsolete requests are canceled. */
export function useAnswer<Value>(
  load: (signal: AbortSignal) => Promise<Value>,
  trigger?: unknown,
): Polled<Value> {
  const [answer, setAnswer] = useState<Polled<Value> & { readonly trigger?: unknown }>({});
  useEffect(() => {
    const stop = new AbortController();
    const show = (loaded: Polled<Value>): void => {
      if (!stop.signal.aborted) setAnswer({ ...loaded, trigger });
    };
    load(stop.signal).then(
      (value) => show({ value }),
      (error) => show({ problem: problemOf(error) }),
    );
    return () => stop.abort();
  }, [trigger]);
  return answer.trigger === trigger ? answer : {};
}

async function untilVisible(): Promise<void> {
  if (document.hidden)
    await new Promise((resolve) => document.addEventListener("visibilitychange", resolve, { once: true }));
}
