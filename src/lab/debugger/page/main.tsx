import { render } from "preact";
import { present } from "../../../core/base/assert.ts";
import type { Execution } from "../execution.ts";
import { Timeline } from "../timeline.ts";
import { App } from "./app.tsx";

const element = (id: string): HTMLElement =>
  present(document.getElementById(id) ?? undefined, `the page has #${id}`);

const zipped = atob(element("execution").textContent);
const bytes = new Uint8Array(zipped.length).map((_, index) => zipped.charCodeAt(index));
const json = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
const execution: Execution = await new Response(json).json();

document.title = `${execution.title} · kvlab view`;
element("page").replaceChildren();
render(<App timeline={new Timeline(execution)} />, element("page"));
