import type { VNode } from "preact";

/** Names and values side by side. */
export function Facts({ facts }: { readonly facts: Readonly<Record<string, string>> }): VNode {
  return (
    <dl class="facts">
      {Object.entries(facts).map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}
