import type { VNode } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { stateTable } from "../state-table.ts";
import type { SessionProps } from "./session.tsx";
import { MoveButton } from "./toolbar.tsx";

/** Shows the selected event's details, its causes on request, and the state of each node. */
export function Inspector({ session }: SessionProps): VNode {
  const { timeline, cursor } = session;
  const { title, effects, keys, input } = timeline.moment(cursor);
  return (
    <aside>
      <section class="moment" aria-label="Moment" aria-live="polite">
        <h2>
          {timeline.who(cursor)} at {timeline.when(cursor)}
        </h2>
        <pre>
          <b>{title}</b>
          {effects.map((effect) => `\n${effect}`)}
        </pre>
        {keys.length > 0 && <pre class="muted">keys: {keys.join(", ")}</pre>}
      </section>
      <Why session={session} />
      <States session={session} />
      <Links session={session} heading="Faults in effect" moments={timeline.faultsAt(cursor)} />
      <Links session={session} heading="Messages from here" moments={timeline.arrivalsOf(cursor)} />
      {input !== undefined && (
        <section>
          <h2>Recorded input</h2>
          <pre class="muted">{input}</pre>
        </section>
      )}
    </aside>
  );
}

function Why({ session }: SessionProps): VNode | null {
  const { why, explanation } = session;
  const section = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    if (why !== undefined) section.current?.firstElementChild?.scrollIntoView({ block: "nearest" });
  }, [why]);
  if (why === undefined || explanation === undefined) return null;
  const { causes, root, isCut } = explanation;
  return (
    <section class="why" aria-label="Causes" ref={section}>
      <div>
        <h2>
          Why? <MoveButton session={session} shortcut="Escape" label="Close" text="Close" />
        </h2>
        <Link session={session} moment={why} />
        <div class="root">
          {root === why ? (
            "No cause was recorded for this event."
          ) : (
            <Link
              session={session}
              moment={root}
              reason={isCut ? "chain truncated: continue from here" : "the chain begins here"}
            />
          )}
        </div>
      </div>
      <ol>
        {causes.map(({ moment, reason, isMain }, place) => (
          <li key={place} class={isMain ? "main" : "side"}>
            <Link session={session} moment={moment} reason={reason} />
          </li>
        ))}
      </ol>
    </section>
  );
}

function States({ session: { timeline, cursor } }: SessionProps): VNode {
  return (
    <section class="states" aria-label="State">
      <table
        class={timeline.execution.states[0]?.variables && "variables"}
        style={{ "--nodes": timeline.nodes.length }}
      >
        <thead>
          <tr>
            <th>State</th>
            {timeline.nodes.map((name) => (
              <th key={name}>{name}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {stateTable(timeline, cursor).map(({ name, cells }) => (
            <tr key={name}>
              <th scope="row" class="muted">
                {name}
              </th>
              {cells.map(({ text, before }, lane) => (
                <td key={lane}>
                  {before === undefined ? (
                    text
                  ) : (
                    <>
                      <del class="muted">{before}</del> <ins>{text}</ins>
                    </>
                  )}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

interface LinksProps extends SessionProps {
  readonly heading: string;
  readonly moments: readonly number[];
}

function Links({ session, heading, moments }: LinksProps): VNode | null {
  if (moments.length === 0) return null;
  return (
    <section aria-label={heading}>
      <h2>{heading}</h2>
      {moments.map((moment) => (
        <Link key={moment} session={session} moment={moment} />
      ))}
    </section>
  );
}

interface LinkProps extends SessionProps {
  readonly moment: number;
  readonly reason?: string;
}

function Link({ session: { timeline, cursor, change }, moment, reason }: LinkProps): VNode {
  const { title, marks } = timeline.moment(moment);
  return (
    <button
      type="button"
      class={["link", ...marks].join(" ")}
      aria-current={moment === cursor}
      onClick={() => change({ cursor: moment })}
    >
      <span class="title">
        <b>{timeline.who(moment)}</b> {title}
      </span>
      <span class="muted">
        {timeline.when(moment)}
        {reason && ` · ${reason}`}
      </span>
    </button>
  );
}
