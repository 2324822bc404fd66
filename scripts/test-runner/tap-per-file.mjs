/**
 * A module hook. A test file that imports tap gets the test that host.mjs has made for it in place of the root,
 * so its teardowns run at its own end.
 */
export function resolve(specifier, context, next) {
  if (specifier !== "tap" || !context.parentURL?.endsWith(".test.js")) return next(specifier, context);
  const source = `export default globalThis.testOfFile; // ${context.parentURL}`;
  return { url: `data:text/javascript,${encodeURIComponent(source)}`, shortCircuit: true };
}
