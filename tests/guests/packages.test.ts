import { expect, test } from "vitest";
import { readPage } from "../docs/pages.ts";

test("guests.md names every package that runs in a test, and no other", () => {
  const installed = ["tests/guests", "scenarios/guests/programs", "servers/postgres/emulator"]
    .flatMap((folder) => Object.keys(JSON.parse(readPage(`${folder}/package.json`)).dependencies))
    // An alias for the older major version.
    .filter((name) => name !== "express4")
    // The page lists Automerge's adapters together with the package.
    .map((name) => name.replace(/^(@automerge\/automerge-repo)-.*/, "$1"));
  const paragraph = /## Tested packages\n\n(.*?)\n\n/s.exec(readPage("docs/services/guests.md"))![1]!;
  expect(new Set([...paragraph.matchAll(/`([^`]+)`/g)].map(([, name]) => name))).toEqual(new Set(installed));
});
