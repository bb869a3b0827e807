/** The workloads of the tutorial and of the README, on the published packages that they name. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { blocksOf, readPage } from "../docs/pages.ts";
import { NPM_INSTALL, Project } from "./project.ts";

const tutorial = readPage("docs/start/tutorial-package.md");
const [faulty, fixed] = [...tutorial.matchAll(/^npm install (.*)$/gm)].map(([, packages]) => packages);
const project = Project.create();

beforeAll(async () => {
  await project.addSeedbed(`--ignore-scripts ${faulty} redis-semaphore@5.3.0 ioredis@5.11.1`);
  for (const { info, text } of [...blocksOf(tutorial), ...blocksOf(readPage("README.md"))])
    if (info.startsWith("js ")) project.write({ [info.slice(3)]: text });
}, 600_000);
afterAll(() => project.remove(), 120_000);

const FLAGS = "--workers 1 --no-shrink --run-timeout 3m";

test("the tutorial's campaign finds the bug, its repro replays, and the fixed release holds", async () => {
  const [command] = /seedbed campaign list\.scenario\.mjs.*--bail/.exec(tutorial);
  expect(await project.expect(`${command} ${FLAGS} --out list`, 1)).toContain("replicas-converge");
  expect(await project.expect("seedbed replay list/failures/*/repro.json", 1)).toContain("= recorded");
  await project.expect(`${NPM_INSTALL} --ignore-scripts ${fixed}`);
  expect(await project.expect("seedbed replay list/failures/*/repro.json")).toContain("the run no longer fails");
  await project.expect("seedbed keep list/failures/*/repro.json");
  const again = `seedbed campaign list.scenario.mjs --seeds 1 --base demo --corpus-runs 2 ${FLAGS}`;
  expect(await project.expect(again)).toContain("corpus: 1 entry ran, with 2 runs near it");
}, 600_000);

test("the README's mutex fails at the seed, and with the words, that it shows", async () => {
  const [, seed, sentence] = /FAIL {2}lock {2}seed "(.*)"\n.*\n +(.*) …/.exec(readPage("README.md"));
  expect(await project.expect(`seedbed replay mutex.scenario.mjs --seed ${seed}`, 1)).toContain(sentence);
}, 600_000);
