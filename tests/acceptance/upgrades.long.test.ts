/** The example of docs/services/upgrades.md, in a git repository with the installed package. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { blocksOf, readPage } from "../docs/pages.ts";
import { Project } from "./project.ts";

const project = Project.create();
beforeAll(() => project.addSeedbed());
afterAll(() => project.remove());

test("the campaign of upgrades.md finds the change of format, holds after the fix, and fails with rollbacks", async () => {
  const page = readPage("docs/services/upgrades.md");
  const files = blocksOf(page).flatMap(({ info, text }) => (info.startsWith("js ") ? [[info.slice(3), text]] : []));
  const git = "git -c user.name=a -c user.email=a@example.com";
  const seedbed = (words: string, code: number): Promise<string> =>
    project.expect(`XDG_CACHE_HOME="$PWD/.cache" seedbed ${words}`, code);
  const replaceIn = (file: string, text: string, by: string): void => {
    expect(project.read(file)).toContain(text);
    project.write({ [file]: project.read(file).replace(text, by) });
  };
  project.write(Object.fromEntries(files.slice(0, 2)));
  await project.expect(`git init && git add *.js *.json && ${git} commit -m old`);
  project.write(Object.fromEntries(files));
  const campaign = `${/`npx seedbed (campaign [^`]*)`/.exec(page)![1]} --workers 1`;
  expect(await seedbed(campaign, 64)).toContain('There is no revision "v1"');

  const commit = (await project.expect("git tag v1 && git rev-parse v1")).trim();
  expect(await seedbed(`${campaign} --bail --shrink-attempts 2000`, 1)).toMatch(
    /\(shrunk\).*\n {2}faults: upgrade \(n1\) at \d+ ms\n/s,
  );
  await project.expect("cp .seedbed/runs/latest/failures/*/shrunk.json repro.json");
  expect(await seedbed("explain repro.json --no-shrink -j 1", 1)).toContain(/`(This run needs [^`]*)`/.exec(page)![1]);
  expect(JSON.parse(project.read("repro.json")).shrunk.after).toMatchObject({ faults: 1, operations: 1 });
  expect(JSON.parse(project.read("repro.json")).programs["revision v1"]).toBe(commit);

  const [, fixed, wrong] = /With\s`([^`]*)`\sin\splace\sof\s`([^`]*)`/.exec(page)!;
  replaceIn("store.js", wrong!, fixed!);
  expect(await seedbed(campaign, 0)).toContain("held: 8 runs");

  replaceIn("notes.scenario.mjs", "upgrade: { ", "upgrade: { allowsRollbacks: true, ");
  expect(await seedbed(`${campaign} --bail --no-shrink`, 1)).toContain("savedAt");

  await project.expect(`${git} commit -am new && git tag -f v1`);
  expect(await seedbed("replay repro.json", 0)).toContain(`recorded with revision v1 ${commit}, and this is`);
});
