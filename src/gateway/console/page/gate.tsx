import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Api } from "../api.ts";
import { problemOf } from "../problem.ts";
import type { SessionReport } from "../reports.ts";
import { App } from "./app.tsx";
import { TokenForm } from "./token-form.tsx";
import { type Viewer, ViewerContext, viewerOf } from "./viewer.ts";

/** The token's key in session storage, which is cleared when the tab closes. */
const TOKEN = "token";
/** An admin may change the token's permissions at any time. */
const SESSION_POLL_MS = 2_500;

type State =
  | { readonly kind: "asking" }
  | { readonly kind: "out"; readonly reason: string | undefined }
  | {
      readonly kind: "in";
      readonly token: string | undefined;
      readonly session: SessionReport;
      readonly viewer: Viewer;
    };

/** Shows the console, after asking for a token if the node needs one. */
export function Gate(): VNode | null {
  const [state, setState] = useState<State>({ kind: "asking" });
  const signOut = (reason?: string): void => {
    sessionStorage.removeItem(TOKEN);
    setState({ kind: "out", reason });
  };
  const signIn = async (token: string | undefined): Promise<void> => {
    const session = await new Api(location.href, token).session();
    if (token !== undefined) sessionStorage.setItem(TOKEN, token);
    admit(token, session);
  };
  const admit = (token: string | undefined, session: SessionReport): void =>
    setState({
      kind: "in",
      token,
      session,
      viewer: { ...viewerOf(session, token, { wallMs: Date.now }), signIn, signOut },
    });
  useEffect(() => {
    const token = sessionStorage.getItem(TOKEN) ?? undefined;
    signIn(token).catch((error) => {
      const { code, detail } = problemOf(error);
      signOut(token === undefined && code === "unauthenticated" ? undefined : detail);
    });
  }, []);
  useEffect(() => {
    if (state.kind !== "in") return undefined;
    let isOver = false;
    const timer = setInterval(async () => {
      // The header reports a node that does not answer.
      const session = document.hidden ? undefined : await state.viewer.api.session().catch(() => undefined);
      if (!isOver && session !== undefined && !isSame(session, state.session)) admit(state.token, session);
    }, SESSION_POLL_MS);
    return () => {
      isOver = true;
      clearInterval(timer);
    };
  }, [state]);
  if (state.kind === "asking") return null;
  if (state.kind === "in")
    return (
      <ViewerContext.Provider value={state.viewer}>
        <App />
      </ViewerContext.Provider>
    );
  return (
    <div class="card stack sign-in">
      <h1 class="brand">kvd</h1>
      <TokenForm reason={state.reason} signIn={signIn} />
      <p class="muted">
        Paste the token from your key file, or create one with <code>kvadm key create</code>. This tab keeps
        it until you close it or sign out.
      </p>
    </div>
  );
}

/** Behind a load balancer, each report may come from another node. */
function isSame(...sessions: readonly [SessionReport, SessionReport]): boolean {
  const [left, right] = sessions.map(({ isAdmin, readable, writable }) =>
    JSON.stringify([isAdmin, readable, writable]),
  );
  return left === right;
}
