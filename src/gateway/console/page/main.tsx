import { render } from "preact";
import { Gate } from "./gate.tsx";
import { pressShortcut } from "./keyboard.ts";
import { restoreTheme } from "./theme.ts";

restoreTheme();
addEventListener("keydown", pressShortcut);
document.body.replaceChildren();
render(<Gate />, document.body);
