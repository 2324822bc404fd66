/** By the number of digits in the last group, the digits that may end it: its leftover bits must be zero. */
const LAST_DIGITS = [/^/, /(?!)/, /[AQgw]/, /[AEIMQUYcgkosw048]/];

/**
 * Whether `text` is base64. Node's decoder skips invalid characters, so plain text would silently become other bytes.
 * `strict` is what encoders write by default (RFC 4648, section 4). `lenient` also admits the URL alphabet and missing padding.
 */
export function isBase64(text: string, rule: "strict" | "lenient"): boolean {
  if (rule === "strict" && (text.length % 4 !== 0 || /[-_]/.test(text))) return false;
  const digits = /^([\w+/-]*)={0,2}$/.exec(text)?.[1];
  return digits !== undefined && LAST_DIGITS[digits.length % 4]?.test(digits.slice(-1)) === true;
}
