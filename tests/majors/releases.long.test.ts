/** A short check of the installed package on the releases of Node at which the loading of modules changes. */
import * as path from "node:path";
import { expect, test } from "vitest";
import { addFixtures } from "../acceptance/features.ts";
import { lazyProject } from "../acceptance/project.ts";
import { blocksOf, readPage } from "../docs/pages.ts";
import { nodeOf } from "./nodes.ts";

// Where conda-forge lacks a release, these are the nearest ones on the same side of the change.
const OLDEST = ["20.19.3", "22.12.0", "24.3.0", "26.1.0"];
const AROUND_NODE_HOOKS = ["22.13.0", "22.17.0"];
const AROUND_TSX_HOOKS = ["22.22.2", "22.22.3", "24.10.0", "24.11.1"];
const installed = lazyProject("vitest-4", "mutex");

test.each([...OLDEST, ...AROUND_NODE_HOOKS, ...AROUND_TSX_HOOKS])("works on Node %s", async (release) => {
  const project = (await installed()).at(release);
  const bin = path.dirname(nodeOf(release).execPath);
  const shell = (command: string): Promise<string> => project.expect(`PATH="${bin}:$PATH"; ${command}`);
  addFixtures(project);
  project.write({ "register.test.mjs": project.read("register.vitest.mjs") });
  for (const { info, text } of blocksOf(readPage("README.md")))
    if (info.startsWith("js ")) project.write({ [info.slice(3).replace(".mjs", ".ts")]: text });
  expect(await shell("node --version")).toBe(`v${release}\n`);
  // The self-test loads no file of a user, so the releases around a change of the hooks do without it.
  if (OLDEST.includes(release)) expect(await shell("seedbed doctor")).toContain(`Node version: ${release}`);
  expect(await shell("seedbed replay mutex.scenario.ts --seed 1 --set hasFaults=false")).toContain("held  lock");
  expect(await shell("vitest run -t 'a campaign holds'")).toContain("1 passed");
});
