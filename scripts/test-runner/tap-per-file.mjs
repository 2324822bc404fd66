/**
 * A module hook. A test file that imports tap gets the test that host.mjs has made for it in place of the root,
 * so its teardowns run at its own end.
 */
export function resolve(specifier, context, next) {
  if (specifier !== "tap" || context.parentURL?.includes("/node_modules/")) return next(specifier, context);
  // The results of tests on the root would be taken for those of this file and the following ones.
  if (!/\.test\.js(?:\?|$)/.test(context.parentURL))
    throw new Error(`${context.parentURL} imports tap, but is not a test file; pass it the file's test`);
  const source = `export default globalThis.testOfFile; // ${context.parentURL}`;
  return { url: `data:text/javascript,${encodeURIComponent(source)}`, shortCircuit: true };
}
