/**
 * Each catalogued bug has a directed case: a script of the schedule that shows it. The case holds on the sources, and
 * fails on the patched copy in the way that its entry says.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { toolRoot } from "../../runtime/sources/version.ts";
import type { Case } from "../../scenarios/witness.fixture.ts";
import { elect, openCluster } from "../../scenarios/kv/bugs/cluster.fixture.ts";
import { BUGS, BUGS_BY_SYSTEM } from "../../scenarios/bugs.ts";
import { type Importers, overlay, readImporters } from "./overlay.fixture.ts";

const CASES: { [id: string]: Case } = {};
for (const system of Object.keys(BUGS_BY_SYSTEM))
  Object.assign(CASES, (await import(`../../scenarios/${system}/bugs/cases.fixture.ts`)).CASES);

let parent = "";
let importers: Importers = new Map();

beforeAll(() => {
  importers = readImporters();
  parent = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-directed-"));
});

afterAll(() => {
  fs.rmSync(parent, { recursive: true, force: true });
});

test("every catalogued bug has a directed case", () => {
  expect(Object.keys(CASES)).toEqual(BUGS.map(({ id }) => id));
});

test("every catalogued bug fails its case without design rules, unless it only wastes", () => {
  const ofDesign = BUGS.filter(({ id }) => CASES[id]!.breaks.every((name) => name.startsWith("design: ")));
  expect(ofDesign.map(({ id }) => id)).toEqual(BUGS.filter(({ isWaste }) => isWaste).map(({ id }) => id));
});

for (const bug of BUGS) {
  test(`${bug.id}, ${bug.title}: holds on the sources, breaks on the mutant`, async () => {
    const { witness, breaks } = CASES[bug.id]!;
    expect((await witness(toolRoot())).violated).toEqual([]);
    const folder = path.join(parent, bug.id);
    overlay(bug, folder, importers);
    const { violated, told } = await witness(folder);
    expect({ violated, told }).toEqual({ violated: expect.arrayContaining([...breaks]), told: expect.any(String) });
  });
}

test("a script that does not reach its schedule throws, instead of telling that the invariant held", async () => {
  const { cluster } = await openCluster(toolRoot(), 3);
  expect(() => elect(cluster, 1, () => true)).toThrow("The script went astray: node 1 was not elected.");
});
