import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { problemOf } from "../problem.ts";
import { Notice } from "./notice.tsx";

interface TokenProps {
  /** Why the last token no longer works. */
  readonly reason: string | undefined;
  readonly signIn: (token: string) => Promise<void>;
}

export function TokenForm({ reason, signIn }: TokenProps): VNode {
  const [token, setToken] = useState("");
  const [refusal, setRefusal] = useState<string>();
  const submit = (event: Event): void => {
    event.preventDefault();
    signIn(token.trim()).catch((error) => setRefusal(problemOf(error).detail));
  };
  return (
    <form class="stack" onSubmit={submit}>
      <Notice text={refusal ?? reason} />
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
      <button type="submit" class="primary">
        Sign in
      </button>
    </form>
  );
}
