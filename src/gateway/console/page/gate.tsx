import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { Api } from "../api.ts";
import { problemOf } from "../problem.ts";
import { prefixesOf, readableRanges } from "../readable.ts";
import { App } from "./app.tsx";
import { Notice } from "./notice.tsx";
import { type Viewer, ViewerContext } from "./viewer.ts";

/** The token's key in session storage, which is cleared when the tab closes. */
const TOKEN = "token";

type State =
  | { readonly kind: "asking" }
  | { readonly kind: "out"; readonly reason: string | undefined }
  | { readonly kind: "in"; readonly viewer: Viewer };

/** Shows the console, after asking for a token if the node needs one. */
export function Gate(): VNode | null {
  const [state, setState] = useState<State>({ kind: "asking" });
  const signOut = (reason?: string): void => {
    sessionStorage.removeItem(TOKEN);
    setState({ kind: "out", reason });
  };
  const signIn = async (token: string | undefined): Promise<void> => {
    try {
      const session = await new Api(location.href, token).session();
      if (token !== undefined) sessionStorage.setItem(TOKEN, token);
      const ranges = readableRanges(session);
      const api = new Api(location.href, token, ranges);
      const prefixes = prefixesOf(ranges);
      const root = prefixes[0] ?? EMPTY_BYTES;
      const treeRoot = ranges.length === 1 ? root : EMPTY_BYTES;
      setState({ kind: "in", viewer: { ...session, api, prefixes, root, treeRoot, signOut } });
    } catch (error) {
      const { code, detail } = problemOf(error);
      signOut(token === undefined && code === "unauthenticated" ? undefined : detail);
    }
  };
  useEffect(() => void signIn(sessionStorage.getItem(TOKEN) ?? undefined), []);
  if (state.kind === "asking") return null;
  if (state.kind === "out") return <SignIn reason={state.reason} onToken={signIn} />;
  return (
    <ViewerContext.Provider value={state.viewer}>
      <App />
    </ViewerContext.Provider>
  );
}

function SignIn(props: {
  readonly reason: string | undefined;
  readonly onToken: (token: string) => void;
}): VNode {
  const [token, setToken] = useState("");
  const submit = (event: Event): void => {
    event.preventDefault();
    props.onToken(token.trim());
  };
  return (
    <form class="card stack sign-in" onSubmit={submit}>
      <h1 class="brand">kvd</h1>
      <label>
        Token
        <input
          type="password"
          autocomplete="off"
          placeholder="ID.SECRET"
          title="ID.SECRET"
          pattern="\s*[!-~]+\.[!-~]+\s*"
          required
          autofocus
          value={token}
          onInput={(event) => setToken(event.currentTarget.value)}
        />
      </label>
      <Notice text={props.reason} />
      <button type="submit" class="primary">
        Sign in
      </button>
      <p class="muted">
        Paste the token from your key file, or create one with <code>kvadm key create</code>. This tab keeps
        it until you close it or sign out.
      </p>
    </form>
  );
}
