import { useLayoutEffect } from "preact/hooks";

let isUnsaved = false;

/** While the user has typed something that is not saved, the page asks before it is left or reloaded. */
export function useUnsaved(hasTyped: boolean): void {
  useLayoutEffect(() => {
    if (!hasTyped) return undefined;
    const ask = (event: Event): void => event.preventDefault();
    isUnsaved = true;
    addEventListener("beforeunload", ask);
    return () => {
      isUnsaved = false;
      removeEventListener("beforeunload", ask);
    };
  }, [hasTyped]);
}

export function hasUnsaved(): boolean {
  return isUnsaved;
}

/** Asks the user, if anything would be lost. */
export function mayDiscard(): boolean {
  return !isUnsaved || confirm("Discard what you typed?");
}
