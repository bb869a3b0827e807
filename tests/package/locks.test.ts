/** `install` uses `npm install`, which silently takes the newest version of whatever a lock file lacks. */
import { globSync } from "tinyglobby";
import { expect, test } from "vitest";
import { readPage, repository } from "../docs/pages.ts";

test("each folder of test packages has a current lock file that names no registry", () => {
  const files = globSync(
    ["{scenarios,servers,tests}/**/package-lock.json", "tests/acceptance/packages/*/package.json"],
    {
      cwd: repository,
      ignore: ["**/node_modules/**"],
    },
  );
  expect(files).not.toEqual([]);
  for (const folder of new Set(files.map((file) => file.slice(0, file.lastIndexOf("/"))))) {
    const { "": root, ...packages } = JSON.parse(readPage(`${folder}/package-lock.json`)).packages;
    expect(root.dependencies, folder).toEqual(JSON.parse(readPage(`${folder}/package.json`)).dependencies);
    const withAddress = Object.keys(packages).filter((name) => "resolved" in packages[name]);
    expect(withAddress, folder).toEqual([]);
  }
});
