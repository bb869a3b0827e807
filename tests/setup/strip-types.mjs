// Lets the tests' processes import the sources without vitest or tsx.
import "../../runtime/loader/strip.mjs";

/** Bypasses vitest's module runner. */
export const importNatively = (url) => import(url);
