/** Shows where two long values of a failed assertion differ. Printed lines are cut, often before the difference. */

const CHARACTERS_BEFORE = 40;
const CHARACTERS_AFTER = 60;

/** Lines for details that have `expected` and either `found` or `actual`; none for other details. */
export function mismatchLines(details: unknown): string[] {
  if (typeof details !== "object" || details === null || !("expected" in details)) return [];
  const value = "found" in details ? details.found : "actual" in details ? details.actual : undefined;
  if (value === undefined || details.expected === undefined) return [];
  if (JSON.stringify(details).length <= CHARACTERS_BEFORE + CHARACTERS_AFTER) return [];
  const found = [...JSON.stringify(value)];
  const expected = [...JSON.stringify(details.expected)];
  const longer = found.length > expected.length ? found : expected;
  const at = longer.findIndex((_, i) => found[i] !== expected[i]);
  if (at === -1) return [];
  const start = Math.max(0, at - CHARACTERS_BEFORE);
  const end = at + CHARACTERS_AFTER;
  const excerpt = (text: readonly string[]): string =>
    `${start > 0 ? "…" : ""}${text.slice(start, end).join("")}${end < text.length ? "…" : ""}`;
  return [`found:    ${excerpt(found)}`, `expected: ${excerpt(expected)}`];
}
