const NAME = /^[A-Za-z][A-Za-z0-9.-]{0,62}$/;

/** Says what is wrong with a node name that a user typed. Undefined when it is valid. */
export function invalidNameReason(name: string): string | undefined {
  if (NAME.test(name)) return undefined;
  return `'${name}' is not a valid node name: use a letter, then letters, digits, dots and hyphens, 63 at most`;
}
