// `{ ...a, b }` costs V8 of Node 20 a microsecond and more for each field that follows the spread, and the object then has a hidden class of
// its own, which whoever reads it has never met. In a campaign that was an eighth of all processor time. So compiled code has no spreads:
// esbuild takes them apart, and its two helpers, which are slow as well, leave the work to Object.assign.
//
// An accessor in such a literal would be read once and become a value: spreads.test.ts sees to it that the sources have none.
import * as fs from "node:fs";

/** What esbuild is told that the engine cannot do. */
export const SUPPORTED = { "object-rest-spread": false };

/** Quickens the helpers in a file that esbuild has written. All lines stay in their places, as source maps count them. */
export function quickenSpreads(file) {
  const text = fs.readFileSync(file, "utf8");
  const quick = text
    // A key of this name would set the prototype.
    .replace(
      /^(var __spreadValues = \((\w+), (\w+)\) => \{)$/m,
      '$1 if ($3 == null || !__hasOwnProp.call($3, "__proto__")) return Object.assign($2, $3);',
    )
    .replace(/^(var __spreadProps = ).*$/m, "$1Object.assign;");
  if (quick !== text) fs.writeFileSync(file, quick);
}
