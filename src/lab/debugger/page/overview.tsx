import type { VNode } from "preact";
import { useMemo, useRef } from "preact/hooks";
import { useSize } from "../../../gateway/console/page/size.ts";
import { bandsOf, type Sample } from "../bands.ts";
import { JUMPS } from "../moves.ts";
import type { Timeline } from "../timeline.ts";
import type { SessionProps } from "./session.tsx";

/** The style sheet gives the names beside the lanes the same height. */
const LANE_PX = 20;
const LABEL_PX_MIN = 70;

/** The whole execution on a true time scale. A click or a drag moves the cursor. */
export function Overview({ session }: SessionProps): VNode {
  const { timeline, cursor, change } = session;
  const box = useRef<HTMLDivElement>(null);
  const { width } = useSize(box);
  const scale = useMemo(() => scaleOf(timeline, width), [timeline, width]);
  const drawing = useMemo(() => <Drawing timeline={timeline} scale={scale} />, [timeline, scale]);
  const names = [...timeline.nodes, "chosen", "events"];
  const seek = ({ buttons, offsetX }: PointerEvent): void => {
    if (buttons === 1) change({ cursor: timeline.indexAt(scale.timeAt(offsetX)) });
  };
  return (
    <section class="overview" aria-label="Overview">
      <div class="names muted">
        {names.map((name) => (
          <div key={name}>{name}</div>
        ))}
      </div>
      <div ref={box}>
        <svg
          role="img"
          aria-label="Roles and ballots over time"
          height={names.length * LANE_PX}
          onPointerDown={seek}
          onPointerMove={seek}
        >
          {drawing}
          <rect class="needle" x={scale.xOf(cursor) - 1} width="2" height="100%" />
        </svg>
        <div class="axis muted">
          <span>{timeline.when(0)}</span>
          <span>{timeline.when(timeline.last)}</span>
        </div>
      </div>
    </section>
  );
}

interface Scale {
  readonly width: number;
  readonly timeAt: (x: number) => number;
  readonly xOf: (moment: number) => number;
}

function scaleOf(timeline: Timeline, width: number): Scale {
  const start = timeline.moment(0).at;
  const span = timeline.moment(timeline.last).at - start || 1;
  return {
    width,
    timeAt: (x) => start + (span * x) / width,
    xOf: (moment) => Math.round(((timeline.moment(moment).at - start) / span) * width),
  };
}

/** Samples each node once for each pixel, so its cost does not depend on the number of steps. */
function Drawing({ timeline, scale }: { readonly timeline: Timeline; readonly scale: Scale }): VNode {
  const times = Array.from({ length: scale.width }, (_, x) => scale.timeAt(x + 1));
  const lanes = timeline.nodes.map((_, lane) =>
    times.map((at) => ({ at, state: timeline.stateAt(lane, timeline.indexAt(at)) })),
  );
  const row = (index: number): string => `translate(0 ${index * LANE_PX})`;
  return (
    <g>
      {lanes.map((samples, lane) => (
        <g key={lane} transform={row(lane)}>
          {roles(timeline, samples)}
        </g>
      ))}
      <path class="watermark" transform={row(lanes.length)} d={watermarks(lanes)} />
      {JUMPS.map((mark, level) => {
        const stroke = mark === "violation" ? "0v19" : `${1 + 6 * level}v6`;
        const path = [...new Set(timeline.marked(mark).map(scale.xOf))].map((x) => `M${x} ${stroke}`);
        return <path key={mark} class={`tick ${mark}`} transform={row(lanes.length + 1)} d={path.join("")} />;
      })}
    </g>
  );
}

function roles(timeline: Timeline, samples: readonly Sample[]): readonly VNode[] {
  return bandsOf(samples).map(({ from, to, look, ballot, leases }) => (
    <g key={from} class={`${timeline.colourOf(ballot)} ${look}`}>
      <rect class="band" x={from} y="1" width={to - from} height="15" />
      {leases.map((lease) => (
        <rect key={lease.from} class="lease" x={lease.from} y="16" width={lease.to - lease.from} height="3" />
      ))}
      {to - from >= LABEL_PX_MIN && look !== "follower" && (
        <text x={from + 4} y="12">
          {look === "leader" ? `leads ${ballot}` : look}
        </text>
      )}
    </g>
  ));
}

/** A line for each node's chosen watermark. The lines diverge where a node falls behind. */
function watermarks(lanes: readonly (readonly Sample[])[]): string {
  const lines = lanes.map((samples) => samples.map(({ state }) => state?.replica?.chosen));
  const known = lines
    .flat()
    .filter((chosen) => chosen !== undefined)
    .sort((left, right) => left - right);
  const [low = 0, high = 0] = [known[0], known.at(-1)];
  const yOf = (chosen: number): string => (18 - (16 * (chosen - low)) / (high - low || 1)).toFixed(1);
  return lines
    .flatMap((line) =>
      line.map((chosen, x) =>
        chosen === undefined ? "" : `${line[x - 1] === undefined ? "M" : "L"}${x} ${yOf(chosen)}`,
      ),
    )
    .join("");
}
