/**
 * TypeORM finds entities and migrations by patterns, which often name the output of a build. A program that runs from
 * its TypeScript sources, or a project that has not been built, gets the sources instead.
 */
import type { Internal } from "../internals.ts";

const BUILD = /^((?:.*\/)?)(?:dist|build|out|lib)\/(?:src\/)?(.*)$/;

/** `glob` is that package or tinyglobby. `main` is the program's entry file. */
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
