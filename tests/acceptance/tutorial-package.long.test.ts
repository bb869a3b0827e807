/** The workloads of the tutorial and of the README, on the published packages that they name. */
import { expect, onTestFinished, test } from "vitest";
import { isShownAs } from "../docs/guide.ts";
import { blocksOf, readPage } from "../docs/pages.ts";
import { Project } from "./project.ts";

const tutorial = readPage("docs/start/tutorial-package.md");
const [faulty, fixed] = tutorial.match(/^npm install .*/gm);

/** A project for the current test, with the files of a page. */
async function projectOf(page: string, ...locked: readonly string[]): Promise<Project> {
  const project = Project.create();
  onTestFinished(() => project.remove());
  await project.addSeedbed(...locked);
  for (const { info, text } of blocksOf(page)) if (info.startsWith("js ")) project.write({ [info.slice(3)]: text });
  return project;
}

const FLAGS = "--workers 1 --no-shrink --run-timeout 3m";

test("the tutorial's campaign finds the bug, its repro replays, and the fixed release holds", async () => {
  const project = await projectOf(tutorial);
  await project.follow(faulty, "tutorial");
  const [command] = /seedbed campaign list\.scenario\.mjs.*--bail/.exec(tutorial);
  expect(await project.expect(`${command} ${FLAGS} --out list`, 1)).toContain("replicas-converge");
  expect(await project.expect("seedbed replay list/failures/*/repro.json", 1)).toContain("= recorded");
  await project.follow(fixed, "tutorial-fixed");
  expect(await project.expect("seedbed replay list/failures/*/repro.json")).toContain("the run no longer fails");
  await project.expect("seedbed keep list/failures/*/repro.json");
  const again = `seedbed campaign list.scenario.mjs --seeds 1 --base demo --corpus-runs 2 ${FLAGS}`;
  expect(await project.expect(again)).toContain("corpus: 1 entry ran, with 2 variations of it");
});

test("the README's campaign of a mutex fails with the words that it shows", async () => {
  const project = await projectOf(readPage("README.md"), "mutex");
  const [command] = /seedbed campaign mutex\.scenario\.mjs[^`]*/.exec(readPage("README.md"));
  const [, shown] = /FAIL {2}lock {2}seed.*\n((?: .*\n)+)/.exec(readPage("README.md"));
  const output = await project.expect(`${command} ${FLAGS}`, 1);
  // The output wraps elsewhere than the README, and any clients may be the two holders.
  const oneLine = (text) => text.replace(/\s+/g, " ").replace(/\bc\d\b/g, "c");
  expect(isShownAs(`${oneLine(output)}\n`, `…${oneLine(shown).trim()}`), output).toBe(true);
});
