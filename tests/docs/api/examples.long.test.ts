/** Checks the `@example` tags of doc comments against the built package, which is what a user's editor reads. */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { globSync } from "tinyglobby";
import { expect, inject, onTestFinished, test } from "vitest";
import { SOURCE_FOLDERS } from "../../../runtime/sources/layers.ts";
import * as workloads from "../../../workloads/index.ts";
import "../../cli/compiled.ts";
import { withProject } from "../../compatibility/read-api.ts";
import { readPage, repository } from "../pages.ts";
import { parseComment, withoutMargin } from "./comment.ts";
import { exportsOf } from "./declarations.ts";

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

/** Returns the code of every example in the sources, by a file name that has the path and line of its comment. */
function examplesOfSources(): Map<string, string> {
  const patterns = ["index.ts", ...SOURCE_FOLDERS.map((folder) => `${folder}/**/*.ts`)];
  const found = new Map<string, string>();
  for (const file of globSync(patterns, { cwd: repository, ignore: ["**/node_modules", "**/*.test.ts"] })) {
    const source = readPage(file);
    if (!source.includes("@example")) continue;
    for (const { 1: body, index } of source.matchAll(/^ *\/\*\*(.*?)\*\//gms)) {
      const line = source.slice(0, index).split("\n").length;
      for (const [i, code] of parseComment(withoutMargin(body!)).examples.entries())
        found.set(`${file}/line-${line}-example-${i + 1}.mts`, code);
    }
  }
  return found;
}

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
  for (const [name, code] of examples) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), code);
  }
  const config = {
    extends: path.join(repository, "tsconfig.json"),
    // All strict checks of the repository apply, but an example need not annotate the types of its exports.
    compilerOptions: {
      rootDir: ".",
      typeRoots: [path.join(repository, "node_modules/@types")],
      declaration: false,
      isolatedDeclarations: false,
    },
    files: [...examples.keys()],
    include: [],
  };
  fs.writeFileSync(path.join(folder, "tsconfig.json"), JSON.stringify(config));

  const compiler = path.join(repository, "node_modules/.bin/tsc");
  const { stdout } = spawnSync(compiler, ["--pretty", "false"], { cwd: folder, encoding: "utf8" });
  expect(stdout.trim().split("\n")).toEqual([expect.stringMatching(/^wrong\.mts\(2,15\): error TS2345/)]);
});
