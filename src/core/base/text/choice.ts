/**
 * Finds the choice that the user typed, in upper or lower case. An exact match goes first. Undefined without a match.
 */
export function choiceOf<Choice extends string>(
  text: string,
  choices: readonly Choice[],
): Choice | undefined {
  const word = text.trim().toLowerCase();
  return choices.find((choice) => choice === text) ?? choices.find((choice) => choice.toLowerCase() === word);
}
