/**
 * The guide as its tests read it. A block `sh guide` has commands that run in one project, in the order of the pages.
 * A block `text` is their whole output, except that `…` stands for any text in a line, or alone for any lines.
 * `ID` in a command stands for the id of the corpus entry that an earlier command has printed.
 */
import { readPage } from "./pages.ts";

/** In the order of the manual's index. */
export function guidePages(): string[] {
  return [...readPage("docs/README.md").matchAll(/^\d+\. .*\((guide\/\S+\.md)\)$/gm)].map(([, page]) => `docs/${page}`);
}

/** The pages of the reference whose commands continue in the project of the guide. */
export const CONTINUING_PAGES: readonly string[] = ["docs/campaigns/nightly.md", "docs/campaigns/costs.md"];

/** Without what depends on the machine or on the exact sources: real times and digests. */
function masked(text: string): string {
  return text
    .replace(/ in [\d.]+ s \(/g, " in N s (")
    .replace(/digest [\da-f]{16}/g, "digest N")
    .replace(/^\n+/, "");
}

/** Whether `shown` is `output`, or an excerpt of it that marks all its gaps. */
export function isShownAs(output: string, shown: string): boolean {
  const patternOf = (line: string): string =>
    line === "…" ? "(?:.*\\n)+?" : `${line.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&").replaceAll("…", ".*")}\\n`;
  return new RegExp(`^${masked(shown).trimEnd().split("\n").map(patternOf).join("")}$`).test(masked(output));
}
