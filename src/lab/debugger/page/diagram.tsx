import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useSize } from "../../../gateway/console/page/size.ts";
import { rowOf } from "../filter.ts";
import { summaryOf } from "../summary.ts";
import { type Frame, Lanes } from "./lanes.tsx";
import type { SessionProps } from "./session.tsx";

/** Rows that are drawn beyond each edge, so that scrolling shows no gap. */
const SPARE_ROWS = 6;
const NARROW_PX = 640;
const CHARACTER_PX = 7.3;
/** The time at the end of a wide row, with its margins. */
const TIME_PX = 140;

/** Renders one row per event, oldest first. Only visible rows are in the DOM. */
export function Diagram({ session }: SessionProps): VNode {
  const { timeline, rows, cursor, matches } = session;
  const { lanes, moments } = timeline.execution;
  const scroller = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(scroller);
  const [scrollTop, setScrollTop] = useState(0);
  const isNarrow = width < NARROW_PX;
  const rowPx = isNarrow ? 50 : 36;
  const lanePx = Math.min(76, Math.floor((width * (isNarrow ? 0.34 : 0.45)) / lanes.length));
  const columns = (width - lanes.length * lanePx - (isNarrow ? 0 : TIME_PX)) / CHARACTER_PX;
  // A narrow row wraps its title and effects into three lines. A wide one has two, and a long title takes both.
  const widthAfter = (title: string): number => {
    if (isNarrow) return 2.7 * columns - title.length;
    return title.length > columns ? 0 : columns;
  };
  const cursorPx = rowOf(rows, cursor) * rowPx;
  useLayoutEffect(() => {
    if (scroller.current === null) return;
    scroller.current.scrollTop = revealing(cursorPx, scroller.current.scrollTop, height - rowPx);
    setScrollTop(scroller.current.scrollTop);
  }, [cursorPx, height, rowPx]);
  const first = Math.max(0, Math.floor(scrollTop / rowPx) - SPARE_ROWS);
  const visible = rows.slice(first, first + Math.ceil(height / rowPx) + 2 * SPARE_ROWS);
  const frame: Frame = { first, visible, rowPx, lanePx };
  const isCramped = lanes.some(({ name }) => (name.length + 1) * CHARACTER_PX > lanePx);
  const sizes = { "--row": `${rowPx}px`, "--lane": `${lanePx}px`, "--lanes": lanes.length };
  return (
    <section class={isNarrow ? "diagram narrow" : "diagram"} aria-label="Diagram" style={sizes}>
      <div class={isCramped ? "heads cramped" : "heads"}>
        {lanes.map(({ name }) => (
          <b key={name}>{name}</b>
        ))}
        <output class="muted">
          {matches.length === 0
            ? "No events match the filter"
            : `${matches.length} of ${moments.length} moments`}
        </output>
      </div>
      <div class="scroller" ref={scroller} onScroll={(event) => setScrollTop(event.currentTarget.scrollTop)}>
        <div style={{ height: `${rows.length * rowPx}px` }}>
          <div class="frame" style={{ top: `${first * rowPx}px` }}>
            {visible.map((index) => (
              <Row key={index} session={session} index={index} widthAfter={widthAfter} />
            ))}
            <Lanes session={session} frame={frame} />
          </div>
        </div>
      </div>
    </section>
  );
}

/** The scroll position that shows a row: a step scrolls as little as it can, a jump centers the row. */
function revealing(rowTop: number, scrollTop: number, available: number): number {
  const margin = available / 8;
  const nearest = Math.min(rowTop - margin, Math.max(scrollTop, rowTop + margin - available));
  return Math.abs(nearest - scrollTop) > 2 * margin ? rowTop - available / 2 : nearest;
}

interface RowProps extends SessionProps {
  readonly index: number;
  /** Returns the width left for the effects after the title, in characters. */
  readonly widthAfter: (title: string) => number;
}

function Row({ session, index, widthAfter }: RowProps): VNode {
  const { timeline, cursor, highlighted, change } = session;
  const { title, effects, marks } = timeline.moment(index);
  return (
    <button
      type="button"
      class={["row", ...marks, highlighted.includes(index) ? "cause" : ""].join(" ")}
      tabIndex={-1}
      title={[title, ...effects].join("\n")}
      aria-current={index === cursor}
      onClick={() => change({ cursor: index })}
      onDblClick={() => change({ why: index })}
    >
      <span class="words">
        <span class="title">
          <b>{timeline.who(index)}</b> {title}{" "}
        </span>
        <span class="muted">{summaryOf(effects, widthAfter(`${timeline.who(index)} ${title}`))}</span>
      </span>
      <span class="time muted">{timeline.when(index)}</span>
    </button>
  );
}
