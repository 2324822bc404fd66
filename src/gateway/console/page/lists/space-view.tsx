import type { VNode } from "preact";
import { startsWith } from "../../api.ts";
import { escaped, keyLabel, unescaped } from "../../bytes-text.ts";
import { formatNumber, size } from "../../format.ts";
import type { Space } from "../../listings.ts";
import { Facts } from "../facts.tsx";
import { type Field, Filter } from "../filter.tsx";
import { ListEnd } from "../keys/paging.tsx";
import { useAnswer } from "../polling.ts";
import { linkTo, type Route } from "../route.ts";
import { useViewer } from "../viewer.ts";
import { type Column, Legend, Share, Table } from "./table.tsx";

const FIELDS: readonly Field[] = [
  { kind: "prefix", name: "at", label: "Prefix", example: "all keys" },
  {
    kind: "choice",
    name: "separator",
    label: "Folders end in",
    choices: { "": "/", ":": ":", ".": ".", "-": "-" },
  },
  { kind: "flag", name: "keys", label: "Single keys too" },
];

/** The largest folders below a prefix, as `kvcli du` shows them. */
export function SpaceView({ route }: { readonly route: Route }): VNode {
  return (
    <section class="card stack">
      <Filter route={route} fields={FIELDS}>
        {(key) => <Folder key={key} route={route} />}
      </Filter>
    </section>
  );
}

function Folder({ route }: { readonly route: Route }): VNode {
  const { api, root, prefixes } = useViewer();
  const { at: prefix = root, settings } = route;
  const separator = unescaped(settings["separator"] ?? "/");
  const wanted = { prefix, separator, keys: settings["keys"] !== undefined };
  const { value: space, problem } = useAnswer((signal) => api.space(wanted, signal));
  if (space === undefined) return <ListEnd paged={{ problem }} empty="" loading="Calculating space usage…" />;
  const total = space.bytes + space.historyBytes;
  const linkOf = (name: Uint8Array): string =>
    name.at(-1) === separator[0] ? linkTo("space", name, settings) : linkTo("keys", name);
  const columns: readonly Column<Space>[] = [
    {
      title: "Name",
      kind: "wide",
      cell: ({ name, bytes, historyBytes }) => (
        <span class="measured">
          {name.length === 0 ? (
            <span class="muted">the rest</span>
          ) : (
            <a href={linkOf(name)}>{keyLabel(name.subarray(prefix.length))}</a>
          )}
          <Share parts={[bytes / total, historyBytes / total]} />
        </span>
      ),
    },
    ...Object.entries(NUMBERS).map(([title, cell]) => ({ title, kind: "numeric", cell }) as const),
  ];
  const top = prefixes.find((readable) => startsWith(prefix, readable)) ?? root;
  const above = prefix.subarray(0, prefix.subarray(0, -1).lastIndexOf(separator[0] ?? 0) + 1);
  return (
    <>
      <div class="bar">
        <h1 class="grow">{prefix.length === 0 ? "All keys" : <span class="key">{keyLabel(prefix)}</span>}</h1>
        {prefix.length > top.length && (
          <a href={linkTo("space", above.length < top.length ? top : above, settings)} aria-keyshortcuts="u">
            ↑ Up
          </a>
        )}
      </div>
      <div class="bar totals">
        <Facts facts={Object.fromEntries(Object.entries(NUMBERS).map(([title, of]) => [title, of(space)]))} />
        {space.children.length > 0 && <Legend names={["now", "old values in the history"]} />}
      </div>
      <Table
        label="Space"
        columns={columns}
        keyOf={({ name }) => escaped(name)}
        paged={{ items: rowsOf(space) }}
        empty={
          total === 0
            ? "There are no keys here."
            : "There are no folders here. Select “Single keys too” to list the keys."
        }
      />
    </>
  );
}

const NUMBERS: Readonly<Record<string, (space: Space) => string>> = {
  Keys: ({ keys }) => formatNumber(keys),
  Size: ({ bytes }) => size(bytes),
  "Old values": ({ historyValues }) => formatNumber(historyValues),
  "Old size": ({ historyBytes }) => size(historyBytes),
};

/** The children, plus an unnamed row for the remainder. */
function rowsOf(space: Space): readonly Space[] {
  const { children } = space;
  const left = (name: "keys" | "bytes" | "historyValues" | "historyBytes"): number =>
    children.reduce((sum, child) => sum - child[name], space[name]);
  const rest = {
    name: new Uint8Array(),
    keys: left("keys"),
    bytes: left("bytes"),
    historyValues: left("historyValues"),
    historyBytes: left("historyBytes"),
    children: [],
  };
  return children.length > 0 && rest.keys + rest.historyValues > 0 ? [...children, rest] : children;
}
