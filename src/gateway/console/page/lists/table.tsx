import type { ComponentChildren, VNode } from "preact";
import { ListEnd, type Paged } from "../keys/paging.tsx";
import { staleIf } from "../polling.ts";

export interface Column<Row> {
  readonly title: string;
  /** A `numeric` column is aligned right. `wide` columns share the free space, and on a phone each takes a line. */
  readonly kind?: "numeric" | "wide";
  readonly cell: (row: Row) => ComponentChildren;
}

/** No column can take the space of another. */
const TRACKS = { text: "fit-content(22%)", numeric: "max-content", wide: "minmax(20%, 1fr)" } as const;

interface TableProps<Row> {
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  /** Identifies a row, which keeps its state and the focus while others come and go. */
  readonly keyOf: (row: Row) => string | number;
  readonly paged: Paged<Row>;
  readonly empty: string;
}

/** Rows, or the reason why there are none. On a narrow screen each row becomes a block, labeled by `data-label`. */
export function Table<Row>({ label, columns, keyOf, paged, empty }: TableProps<Row>): VNode {
  const { items = [], problem } = paged;
  const gridTemplateColumns = columns.map(({ kind }) => TRACKS[kind ?? "text"]).join(" ");
  return (
    <>
      {items.length > 0 && (
        <table class={`list ${staleIf(problem)}`} style={{ gridTemplateColumns }} aria-label={label}>
          <thead>
            <tr>
              {columns.map(({ title, kind }) => (
                <th key={title} class={kind}>
                  {title}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {items.map((row) => (
              <tr key={keyOf(row)}>
                {columns.map(({ title, kind, cell }) => (
                  <td key={title} class={kind} data-label={title}>
                    {cell(row)}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      )}
      <ListEnd paged={paged} empty={empty} />
    </>
  );
}

/** A bar of two parts, which are fractions of its full length. It repeats numbers of its row, so screen readers skip it. */
export function Share({ parts }: { readonly parts: readonly [number, number] }): VNode {
  return (
    <span class="share" aria-hidden="true">
      <i class="advice" style={{ width: `${100 * parts[0]}%` }} />
      <i class="warning" style={{ width: `${100 * parts[1]}%` }} />
    </span>
  );
}

/** Names the two parts of the bars. */
export function Legend({ names }: { readonly names: readonly [string, string] }): VNode {
  return (
    <p class="bar muted">
      <span class="swatch advice">{names[0]}</span>
      <span class="swatch warning">{names[1]}</span>
    </p>
  );
}
