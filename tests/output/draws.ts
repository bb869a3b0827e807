/** Masks what a change of the random draws changes in a campaign's output, so that golden files pin only its wording. */

/** Masks every number, also that in the name of a host, a key or a value, and the padding that depends on it. */
function withoutNumbers(text: string): string {
  return text.replace(/\d+(?:[,.]\d+)*/g, "…").replace(/(?<=\S) {2,}/g, "  ");
}

/** A count of zero stays, and so does a list that does not have the expected form. */
export function withoutDraws(text: string): string {
  return text
    .replace(/\b[1-9][\d,]* (successful operations|actions|faults with an effect)/g, "… $1")
    .replace(/(?<=runs?, )[1-9]\d* failed/g, "… failed")
    .replace(/\b[1-9]\d* known failures?/g, "… known failures")
    .replace(/\bin \d+( of \d+)? runs? \([\d.]+%\)/g, "in …$1 runs (…%)")
    .replace(/^faults: \d+ [\w-]+(, \d+ [\w-]+)*( and \d+ more kinds?)?(; without effect: [\w, -]+)?$/gm, "faults: …")
    .replace(/^ {2}faults: (?!none$).+/gm, "  faults: …")
    .replace(/\bgolden(\/|%2F)\d+/g, "golden$1…")
    .replace(/^ {2}ops: .*|stops injecting faults at .*? s\.|injection ended at \d+/gm, withoutNumbers)
    .replace(/^ {4}(client|stale read:|the read) .*/gm, withoutNumbers);
}
