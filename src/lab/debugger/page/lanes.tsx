import type { VNode } from "preact";
import { bandsOf, type Span } from "../bands.ts";
import type { Mark } from "../execution.ts";
import { rowOf } from "../filter.ts";
import type { SessionProps } from "./session.tsx";

/** The part of the diagram that is drawn. */
export interface Frame {
  /** The number of its first row. */
  readonly first: number;
  readonly visible: readonly number[];
  readonly rowPx: number;
  readonly lanePx: number;
}

interface LanesProps extends SessionProps {
  readonly frame: Frame;
}

/** Labels do not fit into narrower lanes. The text of the row says the same. */
const LABELLED_LANE_PX_MIN = 56;
/** The far end of a longer arrow is moved closer, because a browser computes even its invisible dashes. */
const ARROW_ROWS_MAX = 100;

const DOT = "M-3.5 0a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0-7 0";
const CROSS = "M-5-7 0-2 5-7 7-5 2 0 7 5 5 7 0 2-5 7-7 5-2 0-7-5z";
const TRIANGLE = "M0-8 8 6H-8z";
/** An event's first matching mark determines its symbol. */
const SYMBOLS: readonly (readonly [Mark, string])[] = [
  ["violation", TRIANGLE],
  ["fault", TRIANGLE],
  ["election", "M0-10 3-3.5 10-3 4.5 2 6 9 0 5-6 9-4.5 2-10-3-3-3.5z"],
  ["learned", "M0-7 7 0 0 7-7 0z"],
  ["write", "M-4-4h8v8h-8z"],
];

/** The drawing beside the rows: a band for each node's role, an arrow for each message, a symbol for each moment. */
export function Lanes(props: LanesProps): VNode {
  const { timeline, rows } = props.session;
  const { visible, rowPx, lanePx } = props.frame;
  const { lanes } = timeline.execution;
  const outgoing = visible
    .flatMap((index) => timeline.arrivalsOf(index))
    .filter((index) => rows[rowOf(rows, index)] === index);
  return (
    <svg aria-hidden="true" width={lanes.length * lanePx} height={visible.length * rowPx}>
      <g>{lanes.map((_, lane) => laneOf(lane, props))}</g>
      <g>{[...new Set([...visible, ...outgoing])].map((index) => arrowTo(index, props))}</g>
      <g>{visible.map((index) => symbolOf(index, props))}</g>
    </svg>
  );
}

function laneOf(lane: number, { session: { timeline }, frame }: LanesProps): VNode {
  const { visible, rowPx, lanePx } = frame;
  const extentOf = ({ from, to }: Span) => ({ y: (from + 0.5) * rowPx, height: (to - from) * rowPx });
  const samples = visible.map((index) => ({
    at: timeline.moment(index).at,
    state: timeline.stateAt(lane, index),
  }));
  return (
    <g key={lane} transform={`translate(${(lane + 0.5) * lanePx} 0)`}>
      <line class="lifeline" y2="100%" />
      {bandsOf(samples).map((band) => (
        <g key={band.from} class={`${timeline.colourOf(band.ballot)} ${band.look}`}>
          <rect class="band" x="-5" width="10" {...extentOf(band)} />
          {band.leases.map((lease) => (
            <rect key={lease.from} class="lease" x="5" width="3" {...extentOf(lease)} />
          ))}
        </g>
      ))}
    </g>
  );
}

/** A hidden moment lies between two rows. */
function pointOf(
  index: number,
  { session: { timeline, rows }, frame }: LanesProps,
): { x: number; y: number } {
  const row = rowOf(rows, index);
  const near = Math.max(-ARROW_ROWS_MAX, Math.min(frame.visible.length + ARROW_ROWS_MAX, row - frame.first));
  return {
    x: (timeline.moment(index).lane + 0.5) * frame.lanePx,
    y: (near + (rows[row] === index ? 0.5 : 0)) * frame.rowPx,
  };
}

function arrowTo(index: number, props: LanesProps): VNode | undefined {
  const { timeline, cursor, highlighted } = props.session;
  const { arrow } = timeline.moment(index);
  if (arrow === undefined) return undefined;
  const [from, to] = [pointOf(arrow.from, props), pointOf(index, props)];
  // A straight arrow across a lane would often hit a symbol there, and seem to end at it.
  const crossesLane = Math.abs(to.x - from.x) > props.frame.lanePx;
  const bend = {
    x: (from.x + to.x) / 2,
    y: (from.y + to.y) / 2 - (crossesLane ? 0.6 * props.frame.rowPx : 0),
  };
  const degrees = (Math.atan2(to.y - bend.y, to.x - bend.x) * 180) / Math.PI;
  const isStrong = cursor === index || cursor === arrow.from || highlighted.includes(index);
  const look = arrow.isLost ? "loss" : timeline.colourOf(arrow.ballot);
  return (
    <g key={index} class={`arrow ${look} ${isStrong ? "strong" : ""}`}>
      <path class="shaft" d={`M${from.x} ${from.y}Q${bend.x} ${bend.y} ${to.x} ${to.y}`} />
      {!arrow.isLost && (
        <path d="M-5 0-14-4v8z" transform={`translate(${to.x} ${to.y}) rotate(${degrees})`} />
      )}
    </g>
  );
}

function symbolOf(index: number, props: LanesProps): VNode {
  const { timeline } = props.session;
  const { marks, arrow, kind, lane } = timeline.moment(index);
  const { x, y } = pointOf(index, props);
  const [mark, shape] = arrow?.isLost
    ? ["loss", CROSS]
    : (SYMBOLS.find(([one]) => marks.includes(one)) ?? ["", DOT]);
  const side = arrow !== undefined && timeline.moment(arrow.from).lane < lane ? -1 : 1;
  return (
    <g key={index} class={`symbol ${mark}`} transform={`translate(${x} ${y})`}>
      <path d={shape} />
      {arrow !== undefined && props.frame.lanePx >= LABELLED_LANE_PX_MIN && (
        <text x={11 * side} y="10" text-anchor={side < 0 ? "end" : "start"}>
          {kind}
        </text>
      )}
    </g>
  );
}
