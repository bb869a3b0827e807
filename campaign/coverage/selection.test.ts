import * as path from "node:path";
import { expect, test } from "vitest";
import { toolRoot } from "../../runtime/sources/version.ts";
import { isSelected } from "./selection.ts";

test.each([
  ["systems/raft/core.ts", true, false],
  ["scenarios/guests/programs/server.js", true, false],
  ["scenarios/guests/programs/node_modules/ws/index.js", false, false],
  ["systems/raft/declaration.ts", false, false],
  ["systems/declarations.ts", false, false],
  ["scenarios/kv/index.ts", false, false],
  ["servers/redis/emulator/server.ts", false, false],
  ["index.ts", false, false],
  ["node_modules/zod/index.js", false, false],
  ["mine.scenario.ts", true, true],
  ["../app/systems/server.cjs", true, true],
  ["../app/settings.json", false, false],
])("by default %s is measured: with built-in scenarios %s, otherwise %s", (name, withBuiltIn, otherwise) => {
  const selected = [true, false].map((hasBuiltIn) => isSelected({ hasBuiltIn }, path.join(toolRoot(), name)));
  expect(selected).toEqual([withBuiltIn, otherwise]);
});
