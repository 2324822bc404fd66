/** Matches user input to a choice, ignoring case but preferring an exact match. Undefined if none matches. */
export function choiceOf<Choice extends string>(
  text: string,
  choices: readonly Choice[],
): Choice | undefined {
  const word = text.trim().toLowerCase();
  return choices.find((choice) => choice === text) ?? choices.find((choice) => choice.toLowerCase() === word);
}
