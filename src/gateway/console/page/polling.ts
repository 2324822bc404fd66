import { useEffect, useState } from "preact/hooks";
import { sleep } from "../api.ts";
import { type Problem, problemOf } from "../problem.ts";

/** The last response, and the error if later requests failed. */
export interface Polled<Value> {
  readonly value?: Value | undefined;
  readonly problem?: Problem;
}

/** Loads once per period, one request at a time, and at once when `trigger` changes. A hidden tab does not poll. */
export function usePoll<Value>(
  load: (last: Value | undefined) => Promise<Value>,
  periodMs: number,
  trigger?: unknown,
): Polled<Value> {
  const [polled, setPolled] = useState<Polled<Value>>({});
  useEffect(() => {
    let isOver = false;
    const poll = async (): Promise<void> => {
      for (let last: Polled<Value> = {}; !isOver; await untilVisible()) {
        const period = sleep(periodMs);
        try {
          last = { value: await load(last.value) };
        } catch (error) {
          last = { value: last.value, problem: problemOf(error) };
        }
        if (!isOver) setPolled(last);
        await period;
      }
    };
    void poll();
    return () => {
      isOver = true;
    };
  }, [trigger]);
  return polled;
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
