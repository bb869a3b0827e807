/** Random outlines whose texts look like Markdown's structure. */
import fc from "fast-check";
import type { Visit } from "../outline.ts";

const PIECES = [
  ...[
    "a",
    "b c",
    " ",
    "  ",
    "\n",
    "\n",
    "\t",
    "\r",
    "-",
    "- ",
    "* ",
    "+",
    "1",
    ". ",
    ") ",
    "#",
    "# ",
    ">",
    "=",
    "---",
    "_",
  ],
  ...["```", "~~~", "[ ] ", "[x]", "[a]: b", "\\", "&", "&#10;", "<!-- -->", "<div>", "|", ":", "• ", " ^0123456789"],
  ...["\u001b", "\u00a0", "\u2028", "日", "😀"],
];

const NOTE = fc.record({
  text: fc.string({ unit: fc.constantFrom(...PIECES), maxLength: 7 }),
  status: fc.constantFrom("note" as const, "open" as const, 0),
  rise: fc.nat(3),
});

export const OUTLINES: fc.Arbitrary<Visit[]> = fc.array(NOTE, { minLength: 1, maxLength: 8 }).map((notes) => {
  let depth = -1;
  return notes.map(({ text, status, rise }, i) => {
    depth = Math.max(0, depth + 1 - rise);
    return { depth, note: { id: `${i}`.padStart(10, "a"), text, status, createdMs: 1 + i, ops: [] } };
  });
});
