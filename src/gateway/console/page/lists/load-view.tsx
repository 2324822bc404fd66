import type { VNode } from "preact";
import { escaped, keyLabel } from "../../bytes-text.ts";
import { formatNumber, size } from "../../format.ts";
import type { Load, Rates } from "../../listings.ts";
import { Facts } from "../facts.tsx";
import { type Field, Filter } from "../filter.tsx";
import { staleIf, usePoll } from "../polling.ts";
import { linkTo, type Route } from "../route.ts";
import { useViewer } from "../viewer.ts";
import { type Column, Legend, Share, Table } from "./table.tsx";

const POLL_MS = 2_000;
const FIELDS: readonly Field[] = [
  { kind: "choice", name: "by", label: "By", choices: { "": "principal", prefix: "prefix", key: "key" } },
  { kind: "choice", name: "sort", label: "Sorted by", choices: { "": "requests", bytes: "bytes" } },
];
const NUMBERS: Readonly<Record<string, (rates: Rates) => string>> = {
  "Reads/s": ({ readsPerSecond }) => formatNumber(readsPerSecond),
  "Writes/s": ({ writesPerSecond }) => formatNumber(writesPerSecond),
  "Data/s": ({ bytesPerSecond }) => size(bytesPerSecond),
};

/** Cluster load by source, as in `kvadm top --by`. */
export function LoadView({ route }: { readonly route: Route }): VNode {
  const { by = "principal", sort = "requests" } = route.settings;
  return (
    <section class="card stack">
      <Filter route={route} fields={FIELDS}>
        {(key) => <Busiest key={key} by={by} sort={sort} />}
      </Filter>
    </section>
  );
}

function Busiest({ by, sort }: Readonly<Record<"by" | "sort", string>>): VNode {
  const { api } = useViewer();
  const { value: load, problem } = usePoll(() => api.load(by, sort), POLL_MS);
  const requests = load === undefined ? 0 : load.total.readsPerSecond + load.total.writesPerSecond;
  const columns: readonly Column<Load["rows"][number]>[] = [
    {
      title: { prefix: "Prefix", key: "Key" }[by] ?? "Principal",
      kind: "wide",
      cell: ({ name, readsPerSecond, writesPerSecond }) => (
        <span class="measured">
          <Name by={by} name={name} />
          <Share parts={[readsPerSecond / requests, writesPerSecond / requests]} />
        </span>
      ),
    },
    ...Object.entries(NUMBERS).map(([title, cell]) => ({ title, kind: "numeric", cell }) as const),
  ];
  return (
    <>
      {load !== undefined && (
        <>
          <h1>
            The whole cluster <span class="muted">in the last seconds{load.isEstimate && ", estimated"}</span>
          </h1>
          <div class={`bar totals ${staleIf(problem)}`}>
            <Facts
              facts={Object.fromEntries(
                Object.entries(NUMBERS).map(([title, of]) => [title, of(load.total)]),
              )}
            />
            {load.rows.length > 0 && <Legend names={["reads", "writes"]} />}
          </div>
          {load.silent.length > 0 && (
            <p class="notice warning">
              The load of {load.silent.join(", ")} is missing, because no answer came.
            </p>
          )}
        </>
      )}
      <Table
        label="Load"
        columns={columns}
        keyOf={({ name }) => escaped(name)}
        paged={{ items: load?.rows, problem }}
        empty="No client is busy."
      />
    </>
  );
}

function Name({ by, name }: { readonly by: string; readonly name: Uint8Array }): VNode {
  if (name.length === 0) return <span class="muted">requests without a {by}</span>;
  if (by === "principal") return <span>{keyLabel(name)}</span>;
  return <a href={linkTo(by === "key" ? "keys" : "changes", name)}>{keyLabel(name)}</a>;
}
