// In tap, an array in a pattern also matches a longer array, so `t.match(errors, [])` cannot fail. This module makes
// such a pattern match only an array of the same length, at any depth. It applies to `match`, `has`, `hasStrict`,
// `throws` and `rejects`, because they all compare with the class `Has`.
import { Has } from "tcompare";

// This getter cuts the found array to the length of the pattern.
delete Has.prototype.objectAsArray;

// Where the found value is no array, tap compares fields, and `[]` has none.
const { printPojo } = Has.prototype;
Has.prototype.printPojo = function () {
  if (!Array.isArray(this.expect)) return printPojo.call(this);
  this.unmatch();
  this.memo += this.simplePrint(this.object);
  this.memoExpect += this.simplePrintExpect();
};
