import { expect, test } from "vitest";
import { readPage } from "../docs/pages.ts";

test("guests.md names every package that runs in a test, with its version, and no other", () => {
  const installed = ["tests/guests", "scenarios/guests/programs", "runtime/emulators/postgres"]
    .flatMap((folder) => Object.entries(JSON.parse(readPage(`${folder}/package.json`)).dependencies))
    .map(([name, version]) => `${name} ${version}`);
  const rows = [...readPage("docs/guests.md").matchAll(/^\| `([^`]+)` \| (\d+\.\d+\.\d+) \|/gm)];
  expect(new Set(rows.map(([, name, version]) => `${name} ${version}`))).toEqual(new Set(installed));
});
