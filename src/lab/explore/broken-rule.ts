/** An invariant violation by a state or a step. `rule` names the invariant. */
export class BrokenRule extends Error {
  override readonly name = "BrokenRule";
  readonly rule: string;

  constructor(rule: string, message: string) {
    super(`${rule}: ${message}`);
    this.rule = rule;
  }
}

/** Throws a BrokenRule unless the condition holds. */
export function demandRule(condition: boolean, rule: string, message: () => string): asserts condition {
  if (!condition) throw new BrokenRule(rule, message());
}

/** Converts a search invariant or a protocol assertion to a violation. Rethrows any other error. */
export function brokenRuleOf(error: unknown): BrokenRule {
  if (error instanceof BrokenRule) return error;
  if (error instanceof Error && error.name === "AssertionError") {
    const [, rule = "assertion", text = error.message] = /^(I\d+): (.*)$/s.exec(error.message) ?? [];
    return new BrokenRule(rule, text);
  }
  throw error;
}

/** Runs `action`, and returns the violated invariant, if any. */
export function ruleBrokenBy(action: () => void): BrokenRule | undefined {
  try {
    action();
    return undefined;
  } catch (error) {
    return brokenRuleOf(error);
  }
}
