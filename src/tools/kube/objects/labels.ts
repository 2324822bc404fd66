import { type Fields, textAt } from "./tree.ts";

const REQUIREMENT = /^(!?)\s*([\w./-]+)\s*(?:(==?|!=)\s*([\w.-]*)|\s(in|notin)\s*\(([\w.,\s-]*)\))?$/;

/** A predicate for a kubectl label selector, such as `app=web,tier in (a,b),!canary`. Undefined if it is malformed. */
export function labelTest(selector: string): ((object: Fields | undefined) => boolean) | undefined {
  const parts = selector.split(/,(?![^(]*\))/);
  const tests = parts.flatMap((part) => {
    const [, not, name, sign, value, word, list] = REQUIREMENT.exec(part.trim()) ?? [];
    const values = (value ?? list)?.split(",").map((one) => one.trim());
    if (name === undefined || (not && values)) return [];
    const isNegated = not === "!" || sign === "!=" || word === "notin";
    return (object: Fields): boolean => {
      const found = textAt(object, "metadata", "labels", name);
      return (found !== undefined && (values?.includes(found) ?? true)) !== isNegated;
    };
  });
  if (tests.length < parts.length) return undefined;
  return (object) => object !== undefined && tests.every((test) => test(object));
}
