/** The examples of the guides about guests, in a project that has their packages. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { blocksOf, readPage } from "../docs/pages.ts";
import { NPM_INSTALL, Project, tarball } from "./project.ts";

const POSTGRES = "pg@8.23.1 @electric-sql/pglite@0.6.3";
const project = Project.create();
beforeAll(
  () => project.expect(`${NPM_INSTALL} ${tarball()} express@5.3.0 ioredis@6.2.0 ${POSTGRES}`).then(() => {}),
  600_000,
);
afterAll(() => project.remove(), 120_000);

/** A directory with each named block of a page as a file. */
function filesOf(page: string, name: string): Project {
  const folder = project.at(name);
  for (const { info, text } of blocksOf(readPage(page))) {
    const file = /^[jt]s (\S+)$/.exec(info)?.[1];
    if (file !== undefined) folder.write({ [file]: text });
  }
  return folder;
}

test.each(["guests", "guests-redis"])("the campaign of %s.md finds the bug that the page describes", async (name) => {
  const page = `docs/${name}.md`;
  const command = /npx (seedbed campaign \S+\.scenario\.mjs[^`\n]*)/.exec(readPage(page))![1];
  const output = await filesOf(page, name).expect(
    `${command} --base guide --max-failures 1 --no-shrink --workers 1`.replace(/(\.\.\d+) --base guide/, "$1"),
    1,
  );
  expect(output).toContain("linearizable");
  expect(output).not.toContain("scenario-error");
});

test("the Postgres service of guests-redis.md loses a visit, unless commits are synchronous", async () => {
  const folder = filesOf("docs/guests-redis.md", "postgres");
  const command = /npx (seedbed campaign pg\.scenario\.mjs[^`]*)/.exec(readPage("docs/guests-redis.md"))![1];
  expect(await folder.expect(`${command} --bail --no-shrink --workers 1`, 1)).toContain("linearizable");
  folder.write({ "pg.scenario.mjs": folder.read("pg.scenario.mjs").replace("commit=off", "commit=on") });
  await folder.expect(`${command} --workers 1`);
}, 600_000);

test("try writes a scenario for a service, and runs it", async () => {
  const folder = filesOf("docs/guests.md", "try");
  const { code, output } = await folder.run("seedbed try ./server.js --seeds 2 --base guide --workers 1");
  // The service of the guide has bugs, which these seeds may or may not find.
  expect(output).toMatch(/GET \/ +200.*2 runs/s);
  expect(code, output).toBe(output.includes("explaining") ? 1 : 0);
  expect(folder.read("server.scenario.mjs")).toContain("seedbed/services");
});
