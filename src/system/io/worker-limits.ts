/**
 * The `resourceLimits` of a node's threads. By default V8 reserves far more address space for code, and aborts the
 * process if that fails. A small young generation saves memory.
 */
export const WORKER_LIMITS = { maxYoungGenerationSizeMb: 6, codeRangeSizeMb: 16 };
