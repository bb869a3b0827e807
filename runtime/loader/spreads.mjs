// Removes object spreads from compiled code, for speed. On Node 20, `{ ...a, b }` costs a microsecond or more for each
// field after the spread. The result also gets a new hidden class, which defeats the inline caches of its readers. That
// took an eighth of a campaign's processor time. esbuild therefore lowers spreads to two helpers, and this file makes
// those helpers, which are slow too, call Object.assign.
//
// An accessor in such a literal would be read once and become a value. spreads.test.ts checks that the sources have
// none.
import * as fs from "node:fs";

/** The value of esbuild's option `supported` that makes it lower object spreads to calls of helpers. */
export const SUPPORTED = { "object-rest-spread": false };

/**
 * Rewrites the spread helpers in a file from esbuild to use Object.assign. Line numbers stay the same, so source maps
 * remain valid.
 */
export function optimizeSpreads(file) {
  const text = fs.readFileSync(file, "utf8");
  const optimized = text
    // Keep the slow path for objects with an own key "__proto__", with which Object.assign would set the prototype.
    .replace(
      /^(var __spreadValues = \((\w+), (\w+)\) => \{)$/m,
      '$1 if ($3 == null || !__hasOwnProp.call($3, "__proto__")) return Object.assign($2, $3);',
    )
    .replace(/^(var __spreadProps = ).*$/m, "$1Object.assign;");
  if (optimized !== text) fs.writeFileSync(file, optimized);
}
