/**
 * Saves Node's original functions for the modules that need them. This file must load before the guards are installed.
 */

/**
 * The original `process.binding`, which is forbidden in a run. It is never called: Node's internals are extracted from
 * its closure.
 */
export const processBinding: unknown = (process as unknown as { binding: unknown }).binding;
