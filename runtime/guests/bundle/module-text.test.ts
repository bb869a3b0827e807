import { expect, test } from "vitest";
import { asFunction } from "./module-text.ts";

test("a module with every form of import and export runs as a function", async () => {
  const text = asFunction(
    [
      'import "node:assert";',
      'import path from "node:path";',
      'import * as all from "node:path";',
      'import os, { sep as slash, join } from "node:path";',
      "const made = await Promise.resolve(join(path.sep, all.sep, slash, os.sep));",
      "export {\n  made as default,\n  made\n};",
    ].join("\n"),
  );
  const exports: { default?: string; made?: string } = {};
  const required: string[] = [];
  const load = (name: string): unknown => {
    required.push(name);
    return { sep: "/", join: (...parts: string[]) => parts.length };
  };
  await (new Function("exports", "require", text) as (...args: unknown[]) => Promise<void>)(exports, load);
  expect(exports).toMatchObject({ default: 4, made: 4 });
  expect(required).toEqual(["node:assert", "node:path", "node:path", "node:path", "node:path"]);
});
