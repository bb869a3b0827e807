/**
 * TypeORM finds entities and migrations by glob patterns, which often point into build output. If the program runs from
 * its TypeScript sources, or the project is not built, those patterns are redirected to the sources.
 */
import type { Internal } from "../internals.ts";

const BUILD = /^((?:.*\/)?)(?:dist|build|out|lib)\/(?:src\/)?(.*)$/;

/**
 * Wraps the exports of the package glob or tinyglobby to also search TypeScript sources. `main` is the program's entry
 * file.
 */
export function globOfSources(glob: Internal, main: string): Internal {
  const name = "sync" in glob ? "sync" : "globSync";
  const find = (pattern: string, ...more: unknown[]): string[] => {
    const [, start, rest] = BUILD.exec(pattern) ?? [];
    const stems = rest === undefined ? [pattern] : [`${start}src/${rest}`, `${start}${rest}`];
    const sources = stems.map((stem) => stem.replace(/\.js$/, ".ts")).filter((each) => !/^(?:\.\/)?\*/.test(each));
    const runsSources = /\.[cm]?ts$/.test(main);
    const patterns = runsSources && rest !== undefined ? [...sources, pattern] : [pattern, ...sources];
    return patterns.reduce<string[]>((found, each) => (found.length > 0 ? found : glob[name](each, ...more)), []);
  };
  return { ...glob, [name]: find };
}
