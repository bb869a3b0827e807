/** The commands in the `sh` blocks of every page, run with the installed package. */
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { blocksOf, commandsOf, exampleFiles, pageNames, readPage, repository } from "../docs/pages.ts";
import { Project } from "./project.ts";
import { sweep } from "../sweep.ts";

const project = Project.create();
beforeAll(() => project.addSeedbed());
afterAll(() => project.remove());

/** A directory with the files of a page, in which its paths lead to the samples and specifications of the package. */
function workingFolder(name: string, page: string): Project {
  const folder = project.at(path.basename(name, ".md"));
  for (const shipped of ["docs", "tla"])
    fs.symlinkSync(path.join(project.folder, "node_modules/seedbed", shipped), path.join(folder.folder, shipped));
  const example = /^cp -r node_modules\/seedbed\/examples\/(\w+) \. && cd \1$/m.exec(page)?.[1];
  if (example !== undefined) folder.write(exampleFiles(example));
  for (const { info, text } of blocksOf(page)) {
    const file = /^(?:ts|js|json) (\S+)$/.exec(info)?.[1];
    // A block with the name of an example's file shows only a part of it.
    if (file !== undefined && !(info.startsWith("js ") && folder.has(file))) folder.write({ [file]: text });
  }
  return folder;
}

const pages = pageNames().map((name) => ({ name, text: readPage(name), commands: commandsOf(readPage(name)) }));

test.each(pages.filter(({ commands }) => commands.length > 0))(
  "every command of $name exits as it says",
  async ({ name, text, commands }) => {
    const folder = workingFolder(name, text);
    for (const { words, exitCode } of commands) {
      const command = `seedbed ${words.map((word) => `'${word}'`).join(" ")}`;
      const short = exitCode === 0 ? command.replace(/'--seeds' '\d+' '--base'/, "--seeds 1 --base") : command;
      const workers = /^seedbed '(campaign|shrink|explain)'(?!.*'(-j|--workers)')/.test(command) ? " --workers 1" : "";
      await folder.expect(sweep(short + workers, command), exitCode);
    }
  },
);

test("the README says how to call the tool", () => {
  const { scripts } = JSON.parse(fs.readFileSync(path.join(repository, "package.json"), "utf8")) as {
    scripts: { [name: string]: string };
  };
  expect(Object.keys(scripts)).toEqual(expect.arrayContaining(["seedbed", "start", "test"]));
});

test("a line that is not a command, or claims another exit code, is noticed", () => {
  expect(() => commandsOf("```sh\nseedbed list\n```\n")).toThrow("line 2");
  expect(commandsOf("```sh\nnpm run -s seedbed -- run x --seed 'a b'   # exit 64\n```\n")).toEqual([
    { words: ["run", "x", "--seed", "a b"], exitCode: 64, line: 2 },
  ]);
  expect(commandsOf("```sh\nnpx seedbed list --json\n```\n")).toEqual([
    { words: ["list", "--json"], exitCode: 0, line: 2 },
  ]);
  expect(commandsOf("```sh long\nnpm start\n```\n")).toEqual([]);
});
