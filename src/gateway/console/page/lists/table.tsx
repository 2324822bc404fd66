import type { ComponentChildren, VNode } from "preact";
import { ListEnd, type Paged } from "../keys/paging.tsx";

export interface Column<Row> {
  readonly title: string;
  /** A `figure` is aligned right. A `wide` column takes the free space, and on a phone a line of its own. */
  readonly kind?: "figure" | "wide";
  readonly cell: (row: Row) => ComponentChildren;
}

interface TableProps<Row> {
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  readonly paged: Paged<Row>;
  readonly empty: string;
}

/** Rows, or the reason why there are none. On a narrow screen each row becomes a block, labeled by `data-label`. */
export function Table<Row>({ label, columns, paged, empty }: TableProps<Row>): VNode {
  const { items = [] } = paged;
  return (
    <>
      {items.length > 0 && (
        <table class="list" aria-label={label}>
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
            {items.map((row, index) => (
              <tr key={index}>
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
