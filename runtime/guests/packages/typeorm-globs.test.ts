import { expect, test } from "vitest";
import { globOfSources } from "./typeorm-globs.ts";

test.each([
  ["/app/src/main.ts", "dist/**/*.entity.js", ["src/**/*.entity.ts", "dist/**/*.entity.js"], "src/**/*.entity.ts"],
  ["/app/dist/main.js", "dist/**/*.entity.js", ["src/**/*.entity.ts", "dist/**/*.entity.js"], "dist/**/*.entity.js"],
  ["/app/node_modules/typeorm/cli.js", "dist/migrations/*.js", ["migrations/*.ts"], "migrations/*.ts"],
  ["/app/src/main.ts", "/app/src/**/*.entity.js", ["/app/src/**/*.entity.ts"], "/app/src/**/*.entity.ts"],
  ["/app/src/main.ts", "dist/**/*.js", ["**/*.ts"], undefined],
])("for %s, the pattern %s finds the right files", (main, pattern, matching, expected) => {
  const glob = { sync: (each) => (matching.includes(each) ? [each] : []) };
  expect(globOfSources(glob, main).sync(pattern)[0]).toBe(expected);
});
