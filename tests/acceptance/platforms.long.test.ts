/** Repros from Linux replay elsewhere. The hosted jobs for Windows and macOS get them through SEEDBED_TEST_EXPORT. */
import { describe, expect, test } from "vitest";
import { blocksOf, readPage } from "../docs/pages.ts";
import { has } from "../setup/programs.ts";
import { addFixtures } from "./features.ts";
import { lazyProject, NPM_INSTALL, type Project } from "./project.ts";

const installed = lazyProject("mutex");
const blocks = ["README.md", "docs/guide/your-own-system.md"].flatMap((page) => blocksOf(readPage(page)));
const block = (info: string): string => blocks.find((each) => each.info === info).text;
const [kept, added] = [/^ (.*)/m, /^\+(.*)/m].map((line) => line.exec(block("diff example.ts"))[1]);
const [, mutexCampaign] = /seedbed campaign (mutex\.scenario\.mjs[^`]*)`/.exec(readPage("README.md"));
const { packages } = JSON.parse(readPage("package-lock.json"));
const NATIVE = ["@esbuild/win32-x64", "@swc/core-win32-x64-msvc"].map(
  (name) => `${name}@${packages[`node_modules/${name}`].version}`,
);

describe.each([
  ["machine", "machine.scenario.mjs --seed 1"],
  ["core", "lesson-stale-read --seed demo/2"],
  ["typescript", "example.ts --seeds 10 --base demo --bail"],
  ["mutex", `${mutexCampaign} --bail`],
])("the repro %s", (name, campaign) => {
  async function expectReplay(node: string, project: Project): Promise<void> {
    if (!project.has(name)) {
      addFixtures(project);
      for (const file of ["mutex.scenario.mjs", "mutex.cjs"]) project.write({ [file]: block(`js ${file}`) });
      project.write({ "example.ts": block("ts example.ts").replace(kept, `${kept}\n${added}`) });
      await project.expect(`seedbed campaign ${campaign} --workers 1 --no-shrink --run-timeout 3m --out ${name}`, 1);
      await project.expect(`cp ${name}/failures/*/repro.json ${name}.repro.json && sed -i 's/\\r*$/\\r/' *.*s *.json`);
    }
    // Wine cannot write to a pipe.
    await project.run(`${node} node_modules/seedbed/dist/cli/main.js replay ${name}.repro.json >log 2>&1`);
    expect(project.read("log")).toContain("= recorded");
    expect(project.read("log")).not.toContain("differs");
  }

  test("replays from files with CRLF", async () => {
    const project = await installed();
    await expectReplay("node", project);
    if (process.env["SEEDBED_TEST_EXPORT"]) await project.expect('cp *.*s *.repro.json *.tgz "$SEEDBED_TEST_EXPORT"');
  });

  test.runIf(has("wine") && process.versions.node.startsWith("20."))("replays under Wine", async () => {
    const project = await installed();
    if (!project.has("native"))
      await project.expect(
        `${NPM_INSTALL} --force --prefix native ${NATIVE.join(" ")} && cp -a native/*/@* node_modules`,
      );
    await expectReplay('"$SEEDBED_TEST_WINDOWS_NODE"', project);
  });
});
