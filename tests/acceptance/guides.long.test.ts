/** The examples of the guides about guests and those in examples/, in a project that has their packages. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { blocksOf, exampleFiles, readPage } from "../docs/pages.ts";
import { Project } from "./project.ts";

const project = Project.create();
beforeAll(() => project.addSeedbed("services"));
afterAll(() => project.remove());

/** A directory with each named block of a page as a file. */
function filesOf(page: string, name: string): Project {
  const folder = project.at(name);
  for (const { info, text } of blocksOf(readPage(page))) {
    const file = /^[jt]s (\S+)$/.exec(info)?.[1];
    if (file !== undefined) folder.write({ [file]: text });
  }
  return folder;
}

test.each(["services/guests", "servers/guests-redis"])(
  "the campaign of %s.md finds the bug that the page describes",
  async (name) => {
    const page = `docs/${name}.md`;
    const command = /npx (seedbed campaign \S+\.scenario\.mjs[^`\n]*)/.exec(readPage(page))![1];
    const output = await filesOf(page, name.replace("/", "-")).expect(
      `${command} --base guide --max-failures 1 --no-shrink --workers 1`.replace(/(\.\.\d+) --base guide/, "$1"),
      1,
    );
    expect(output).toContain("linearizable");
    expect(output).not.toContain("scenario-error");
  },
);

/**
 * Each example, its attempts at shrinking, and the cause that it must show. Only a needed fault is marked, which takes a
 * run with few faults. The attempts are counted, because the default budget gives a slower machine fewer of them.
 */
const CAUSES = [
  [
    "shop",
    0,
    /to db: update "products".*? at \S*server\.js:5\b.*<- not followed by the usual INSERT \(\S*server\.js:6/,
  ],
  [
    "invoices",
    16,
    /to redis: RPUSH issued (\w+) .*?worker\.js:5\b.*<- fault.*RPUSH issued \1 .*<- last write of the value/,
  ],
] as const;

test.each(CAUSES)("the bug of examples/%s is found and explained, and its fix holds", async (name, attempts, cause) => {
  const folder = filesOf("examples/README.md", "examples").at(name);
  folder.write(exampleFiles(name));
  const section = readPage("examples/README.md")
    .split("\n## ")
    .find((text) => text.includes(`js ${name}/invariant`))!;
  const [tryIt, campaign] = [...section.matchAll(/`npx (seedbed [^`]*)`/g)].map(([, command]) => command!);
  const flags = "--base guide --workers 1";
  expect(await folder.expect(`${tryIt} ${flags}`, 1)).toContain(
    name === "shop" ? "all-or-nothing: " : "acknowledged-survives: ",
  );
  const replaceIn = (file: string, text: string, by: string): void => {
    expect(folder.read(file)).toContain(text);
    folder.write({ [file]: folder.read(file).replace(text, by) });
  };
  replaceIn(/\S+\.mjs/.exec(campaign!)![0], "invariants: [", `invariants: [${folder.read("invariant")}`);
  const seed = /FAIL .* seed "(.*)"/.exec(
    await folder.expect(`${campaign} --seeds 150 --strategy swarm --bail --no-shrink ${flags}`, 1),
  )![1];
  let repro = ".seedbed/runs/latest/failures/*/repro.json";
  if (attempts > 0) {
    await folder.expect(`seedbed shrink ${repro} --shrink-attempts ${attempts} --workers 1 --out small.json`, 1);
    repro = "small.json";
  }
  const explained = await folder.expect(`seedbed explain ${repro} --no-shrink -j 1`, 1);
  expect(explained.replace(/\s+/g, " ")).toMatch(cause);
  const [, fixed, wrong] = /With `([^`]*)` in place of\s`([^`]*)`/.exec(section)!;
  replaceIn(name === "shop" ? "server.js" : "worker.js", wrong!, fixed!);
  await folder.expect(`${campaign} --seed ${seed} --workers 1`);
});

test("try writes a scenario for a service, and runs it", async () => {
  const folder = filesOf("docs/services/guests.md", "try");
  const { code, output } = await folder.run("seedbed try ./server.js --seeds 2 --base guide --workers 1");
  // The service of the guide has bugs, which these seeds may or may not find.
  expect(output).toMatch(/GET \/ +200.*2 runs/s);
  expect(code, output).toBe(/^failed: /m.test(output) ? 1 : 2);
  expect(folder.read("server.scenario.mjs")).toContain("seedbed/services");
});
