/** Go programs, with the installed package: examples/quorum, and how the command ends on programs that cannot run. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { installedGo } from "../../runtime/guests/go/toolchain.ts";
import { blocksOf, exampleFiles, readPage } from "../docs/pages.ts";
import { Project } from "./project.ts";
import { has } from "../setup/programs.ts";

const project = Project.create();
afterAll(() => project.remove());

describe.runIf(has("go"))("the installed package", () => {
  beforeAll(async () => {
    await project.addSeedbed();
    project.write(exampleFiles("quorum"));
  });

  test("finds the missing sync of examples/quorum, replays it, and passes the fix", async () => {
    const section = readPage("examples/README.md").split("\n## quorum")[1]!;
    const campaign = blocksOf(section)[0]!.text.replace(/^npx (.*?) +#.*/s, "$1 --workers 1");
    const output = await project.expect(campaign, 1);
    expect(output).toMatch(/linearizable.*power-loss/s);
    const [, seed] = /FAIL .*? seed "(\d+)"/.exec(output)!;
    const replay = "seedbed replay";
    expect(await project.expect(replay, 1)).toMatch(/digest \w+ = recorded/);

    const write = "check(json.NewEncoder(s.journal).Encode(entry))";
    const fix = /`(check\(.*?)`/.exec(section)![1];
    project.write({ "store.go": project.read("store.go").replace(write, `${write}\n${fix}`) });
    expect((await project.run(replay)).output).toMatch(/changed since the failure was recorded.*Go package quorum/);
    await project.expect(campaign.replace("1..20", `${seed}..${Number(seed) + 1}`));
  });

  test.each(["lock", "key-value", "queue"])("writes a toy in Go that holds: %s", async (name) => {
    const folder = project.at("toys");
    await folder.expect(`seedbed init --workload ${name} --go`);
    const output = await folder.expect(`seedbed campaign ${name}.scenario.mjs --seeds 2 --base toy --workers 1`);
    expect(output).toMatch(/^held: /m);
    await folder.expect(`cd ${name} && ${installedGo()!.folder}/go vet . seedbed/workload`);
  });

  test.each([
    ["func main() { for {} }", "SEEDBED_TEST_HANG_MS=1000", 1, /endless-loop\n +an event never ends/],
    ["func main() { oops }", "", 64, /main\.go:2:15: undefined: oops/],
    ["func main() {}", "SEEDBED_GO_BIN=none", 64, /needs Go 1\.19 or later/],
  ])("ends on %j %s with exit code %i", async (main, env, code, message) => {
    const folder = project.at("faulty");
    const { "quorum.scenario.mjs": scenario, "client.mjs": client } = exampleFiles("quorum");
    folder.write({ "s.mjs": scenario!, "client.mjs": client!, "go.mod": "module faulty\n" });
    folder.write({ "main.go": `package main\n${main}\n` });
    const output = await folder.expect(
      `${env} seedbed campaign s.mjs --seeds 1 --base faulty --workers 1 --no-shrink`,
      code,
    );
    expect(output).toMatch(message);
    expect(output).not.toMatch(/^\s+at /m);
  });
});
