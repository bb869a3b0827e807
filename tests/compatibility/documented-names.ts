/** Finds the names that the manual shows. */
import { globSync } from "tinyglobby";
import { readPage, repository, SKILL, systemPages } from "../docs/pages.ts";

/** A fenced block, or a span of code in a sentence. */
const CODE = /^ *(`{3,})[\s\S]*?^ *\1$|`[^`]+`/gm;

/** Returns the words in the code of the README, the manual and the skill. Prose does not document a name. */
export function documentedNames(): ReadonlySet<string> {
  const pages = [...globSync(["README.md", "docs/**/*.md", SKILL], { cwd: repository }), ...systemPages()];
  const code = pages.flatMap((page) => readPage(page).match(CODE) ?? []);
  return new Set(code.join(" ").match(/\w+/g));
}
