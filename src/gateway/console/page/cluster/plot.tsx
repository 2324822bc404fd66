import type { VNode } from "preact";
import { useRef } from "preact/hooks";
import { formatNumber, shortNumber } from "../../format.ts";
import { axisEnd, shapesOf } from "../../plot-shapes.ts";
import type { HistoryReport, Series } from "../../reports.ts";
import { useSize } from "../size.ts";

/** Pixels. */
const [LEFT, RIGHT, TOP, FLOOR, HEIGHT] = [38, 4, 8, 108, 128];
const COLOURS = ["ballot-4", "ballot-2", "warning"];

export interface PlotKind {
  readonly title: string;
  readonly unit: string;
  /** Keyed by legend label. */
  readonly lines: Readonly<Record<string, Series>>;
  /** The text shown when the plot has no data. */
  readonly empty?: string;
}

export interface TimeAxis {
  readonly minutes: number;
  /** Where the newest samples lie, from 0 at the left to 1. Never empty. */
  readonly positions: readonly number[];
  /** An index of `positions`. */
  readonly cursor: number;
  /** Moves the cursor to a position, or back to the newest sample. */
  readonly point: (position: number | undefined) => void;
}

interface PlotProps {
  readonly kind: PlotKind;
  readonly series: HistoryReport["series"];
  readonly axis: TimeAxis;
}

/** One plot. Its legend has the values at the cursor. */
export function Plot({ kind, series, axis: { minutes, positions, cursor, point } }: PlotProps): VNode {
  const frame = useRef<HTMLDivElement>(null);
  const width = Math.max(1, useSize(frame).width - LEFT - RIGHT);
  const lines = Object.entries(kind.lines).map(([name, of]) => ({
    name,
    values: series[of].slice(-positions.length),
  }));
  const known = lines.flatMap(({ values }) => values.filter((value) => value !== null));
  const end = axisEnd(Math.max(0, ...known));
  const xs = positions.map((position) => LEFT + position * width);
  const yOf = (value: number): number => FLOOR - (value / end) * (FLOOR - TOP);
  const follow = ({ offsetX }: PointerEvent): void => point((offsetX - LEFT) / width);
  return (
    <figure class="card plot">
      <figcaption>
        <strong>
          {kind.title} <span class="muted">{kind.unit}</span>
        </strong>
        {lines.map(({ name, values }, index) => (
          <span key={name} class={`swatch ${COLOURS[index]}`}>
            <span class="muted">{name}</span> {formatNumber(values[cursor])}
          </span>
        ))}
      </figcaption>
      <div ref={frame} onPointerDown={follow} onPointerMove={follow} onPointerLeave={() => point(undefined)}>
        <svg height={HEIGHT} role="img" aria-label={`${kind.title} in the last ${minutes} minutes`}>
          {(known.length === 0 ? [0] : [0, end / 2, end]).map((value) => (
            <g key={value} transform={`translate(${LEFT} ${yOf(value)})`}>
              <line x2={width} />
              <text x={-7} y={4} text-anchor="end">
                {shortNumber(value)}
              </text>
            </g>
          ))}
          <text x={LEFT} y={HEIGHT - 3}>
            {minutes} min ago
          </text>
          <text x={LEFT + width} y={HEIGHT - 3} text-anchor="end">
            now
          </text>
          {known.length === 0 && (
            <text x={LEFT + width / 2} y={FLOOR / 2} text-anchor="middle">
              {kind.empty}
            </text>
          )}
          {cursor < xs.length - 1 && (
            <line class="cursor" x1={xs[cursor]} x2={xs[cursor]} y1={TOP} y2={FLOOR} />
          )}
          {lines.map(({ name, values }, index) => (
            <g key={name} class={COLOURS[index]}>
              <Curve
                xs={xs}
                ys={values.map((value) => (value === null ? null : yOf(value)))}
                cursor={cursor}
              />
            </g>
          ))}
        </svg>
      </div>
    </figure>
  );
}

interface CurveProps {
  readonly xs: readonly number[];
  readonly ys: readonly (number | null)[];
  readonly cursor: number;
}

function Curve({ xs, ys, cursor }: CurveProps): VNode {
  const { line, area } = shapesOf(xs, ys, FLOOR);
  const y = ys[cursor];
  return (
    <>
      <path class="area" d={area} />
      <path class="line" d={line} />
      {y !== null && <circle cx={xs[cursor]} cy={y} r={3} />}
    </>
  );
}
