/**
 * The cases of fidelity/ observe the same on real Node and as a guest, except those that docs/services/guests.md lists.
 */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { isDeepStrictEqual } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { guest } from "../../servers/index.ts";
import { simulate } from "../../runtime/guests/run.fixture.ts";
import { temporaryFolder } from "../cli/seedbed.ts";
import { readPage } from "../docs/pages.ts";

const PROGRAM = path.join(import.meta.dirname, "fidelity", "main.mjs");
const KNOWN = [
  ...readPage("docs/services/guests.md").matchAll(/`((?:net|http2?|dgram|dns|timers|fs|stream|zlib|tls): [^`]+)`/g),
].map(([, name]) => name);

test("a guest observes what a real process does", async () => {
  const cwd = temporaryFolder();
  onTestFinished(() => fs.rmSync(cwd, { recursive: true }));
  const real = JSON.parse(execFileSync(process.execPath, ["--no-warnings", PROGRAM], { cwd, encoding: "utf8" }));
  const names = Object.keys(real);
  expect(names.length).toBeGreaterThan(400);
  expect(Object.entries(real).filter((entry) => String(entry).includes("BROKEN"))).toEqual([]);
  for (const seed of ["1", "2"]) {
    const { lines } = await simulate({ n1: guest(PROGRAM) }, (control) => control.run(1_000_000_000), { seed });
    const simulated = JSON.parse(lines.find((line) => line.startsWith("{"))!);
    const different = names.filter((name) => !isDeepStrictEqual(simulated[name], real[name]));
    const report = (name: string): string =>
      `${name}\n  real ${JSON.stringify(real[name])}\n  here ${JSON.stringify(simulated[name])}`;
    expect(
      different
        .filter((name) => !KNOWN.includes(name))
        .map(report)
        .join("\n"),
    ).toBe("");
    expect(different.toSorted()).toEqual(KNOWN.toSorted());
  }
});
