/**
 * The `resourceLimits` of a node's threads. V8 would reserve far more address space for code, and end the whole process if
 * it did not get it. A small young generation saves memory.
 */
export const WORKER_LIMITS = { maxYoungGenerationSizeMb: 6, codeRangeSizeMb: 16 };
