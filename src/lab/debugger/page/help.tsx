import type { VNode } from "preact";

const TOPICS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  Keys: {
    "↓ ↑, j k": "next and previous step; also Page Down, Page Up, Home, End",
    "e l f v": "next election, loss, fault, violation; with Shift the previous one",
    "w, Esc": "show the causes, hide them",
    "← →": "go to the main cause, follow the first message",
    "/ h x": "filter by key, show heartbeats, clear the filter",
    "c t ?": "copy a link to this event, switch the theme, show this help",
  },
  Lanes: {
    colour: "a ballot: solid for its leader, outlined for a candidate, pale for a follower",
    "gold edge": "the leader holds its lease",
    grey: "the node has no known leader",
    "red dashes": "the process is paused or silent; unfilled: it is down",
    "★ ◆ ■": "became leader, learned that slots are chosen, disk write",
    "▲ ✕": "fault or violation, a message that never arrived",
  },
  Overview: {
    chosen: "each node's watermark; the lines diverge where a node falls behind",
    events: "from top to bottom: elections, losses, faults",
  },
  Text: {
    "← → ⇢": "received from, sent to, sent once the write is on disk",
    "4.2": "a ballot: round 4 of member 2",
    "#7, <8": "slot 7, all slots below 8",
  },
};

/** The keyboard shortcuts and the legend. */
export function Help(): VNode {
  return (
    <div id="help" popover="auto">
      {Object.entries(TOPICS).map(([topic, terms]) => (
        <section key={topic}>
          <h2>{topic}</h2>
          <dl>
            {Object.entries(terms).map(([term, meaning]) => (
              <div key={term}>
                <dt>{term}</dt>
                <dd>{meaning}</dd>
              </div>
            ))}
          </dl>
        </section>
      ))}
    </div>
  );
}
