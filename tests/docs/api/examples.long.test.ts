/** Checks the `@example` tags of doc comments against the built package, which is what a user's editor reads. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, inject, onTestFinished, test } from "vitest";
import * as workloads from "../../../workloads/index.ts";
import "../../cli/compiled.ts";
import { withProject } from "../../compatibility/read-api.ts";
import { readPage, repository } from "../pages.ts";
import { exportsOf } from "./declarations.ts";
import { compileExamples, examplesOfSources } from "./examples.ts";

/** The exports that must have a summary and an example, by their entry point in package.json. */
const MAIN: { readonly [entryPoint: string]: string } = {
  ".": `Program scenario Check linearizable satisfies run runCampaign selectScenarios builtIn shrinkRepro explainRepro
    writeReport scripted cluster compose checkEveryCrash rpc openJournal`,
  "./workloads": ["Definition", ...Object.keys(workloads)].join(" "),
  "./raft": "startReplica JoinOptions ReplicaError",
  "./kv": "kvServer createKvClient createKvAdmin",
  "./crdt": "CrdtDocument crdtRecord UndoHistory SnapshotStore orSet applyValidated mergeValidated Replica",
  "./membership": "startMembership productionOptions MembershipKv",
  "./balancer": "startProxy startDirectory",
};

const builtPackage = path.resolve(inject("compiledMain")!, "../../..");

test.each(Object.entries(MAIN))("the main exports of %s have a summary and an example once built", (entry, names) => {
  const file = path.join(builtPackage, JSON.parse(readPage("package.json")).exports[entry].types);
  const incomplete = withProject(repository, [file], (project) =>
    exportsOf(project, file, names)
      .filter((symbol) => {
        const hasExample = symbol.getJsDocTags(project.checker).some(({ name }) => name === "example");
        return !hasExample || symbol.getDocumentationComment(project.checker) === "";
      })
      .map(({ name }) => name),
  );
  expect(incomplete).toEqual([]);
});

test("every example compiles in a project that has installed the package, and a wrong example does not", () => {
  const examples = examplesOfSources();
  expect(examples.size).toBeGreaterThanOrEqual(Object.values(MAIN).join(" ").split(/\s+/).length);
  examples.set("wrong.mts", 'import { builtIn } from "seedbed";\nawait builtIn(1);');

  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-examples-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  fs.mkdirSync(path.join(folder, "node_modules"));
  fs.symlinkSync(builtPackage, path.join(folder, "node_modules/seedbed"));
  const errors = compileExamples(folder, examples);
  expect(errors.trim().split("\n")).toEqual([expect.stringMatching(/^wrong\.mts\(2,15\): error TS2345/)]);
});
