import * as assertions from "../../src/core/base/assert.ts";

type Callable = (...args: never[]) => unknown;

const restorers: (() => void)[] = [];

/** Set while `declarationsOf` runs. */
let declarations: string[] | undefined;

/** Patterns for the source that declares each class or function which `apply` would override. It is not overridden. */
export function declarationsOf(apply: () => void): readonly string[] {
  const found: string[] = [];
  declarations = found;
  apply();
  declarations = undefined;
  return found;
}

/** `owner` is a class, a prototype or a module, which has no constructor. */
function declarationOf(owner: object, name: string): string {
  const type =
    typeof owner === "function" ? owner : (owner.constructor as typeof owner.constructor | undefined);
  return type === undefined ? `function\\*? ${name}\\b` : `class ${type.name}\\b`;
}

/** Undoes all overrides in this process. */
export function restoreOverrides(): void {
  for (const restore of restorers.splice(0).reverse()) restore();
}

/**
 * Replaces a method of a prototype, or a function that a module exports. For each call, `replace` gets the
 * original function and the object that was called, and returns the function to run instead.
 * Replacing an export needs the module hook of `checks/mutants/preload.ts`.
 */
export function override<Name extends string, Owner extends Record<Name, Callable>>(
  owner: Owner,
  name: Name,
  replace: (original: Owner[Name], self: Owner) => Owner[Name],
): void {
  if (declarations !== undefined) return void declarations.push(declarationOf(owner, name));
  const original: Callable = owner[name];
  function replacement(this: Owner, ...args: never[]): unknown {
    return replace(original.bind(this) as Owner[Name], this)(...args);
  }
  const { $setters } = owner as { readonly $setters?: Record<string, (replacement: Callable) => void> };
  if (original === undefined) throw new Error(`${name} is no method`);
  const set = $setters?.[name] ?? ((method: Callable) => Object.assign(owner, { [name]: method }));
  set(replacement);
  restorers.push(() => set(original));
}

/** Replaces the value that a getter of a prototype returns. */
export function overrideGetter<Owner extends object, Name extends keyof Owner & string>(
  owner: Owner,
  name: Name,
  replace: (value: Owner[Name], self: Owner) => Owner[Name],
): void {
  if (declarations !== undefined) return void declarations.push(declarationOf(owner, name));
  const original = Object.getOwnPropertyDescriptor(owner, name)?.get;
  if (original === undefined) throw new Error(`${name} is no getter`);
  restorers.push(() => Object.defineProperty(owner, name, { get: original }));
  Object.defineProperty(owner, name, {
    get(this: Owner) {
      return replace(original.call(this), this);
    },
  });
}

/** Returns a function that tells whether this method is running, to limit an override to one caller. */
export function during<Name extends string>(
  owner: NoInfer<Record<Name, Callable>>,
  name: Name,
): () => boolean {
  let depth = 0;
  override<string, Record<string, Callable>>(owner, name, (original) => (...args) => {
    depth++;
    try {
      return original(...args);
    } finally {
      depth--;
    }
  });
  return () => depth > 0;
}

/** Turns off the assertions whose message begins with `start`, so that an oracle has to see the consequence. */
export function silence(start: string): void {
  const module: { assert(condition: boolean, message: string): void } = assertions;
  override(
    module,
    "assert",
    (assert) => (holds, message) => assert(holds || message.startsWith(start), message),
  );
}
