/** The parts of a build that need no toolchain. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { Toolchain } from "../toolchain.ts";
import { edit } from "./edits.ts";
import { overlayFor, unconstrained } from "./overlay.ts";

test.each([
  ["//go:build linux\n// +build linux\n", "//\n//\n"],
  ["\uFEFF/* a */\n//go:build (linux || aix) && go1.21\n", "/* a */\n//go:build go1.21\n"],
  ["//go:build go1.21 && unix\n", "//go:build go1.21\n"],
  ["//go:build linux || go1.21\n", "//\n"],
  ["//go:build linux && !go1.30\n", "//\n"],
])("the constraint %j becomes %j, and the rest of the file stays", (header, expected) => {
  const rest = "package p\nconst text = `\n//go:build linux\n`\n";
  expect(unconstrained(header + rest, "p/a.go")).toBe(`//line p/a.go:1:1\n${expected}${rest}`);
});

test("an edit keeps the numbers of lines", () => {
  const sources = new Map([["a.go", "// Text.\n//go:linkname fcntl\nfunc fcntl() {\n\tx()\n}\nvar f = fcntl\n"]]);
  expect(edit("internal/syscall/unix", sources, 26)).toEqual([]);
  expect(sources.get("a.go")).toBe("\n\n\n\n\nvar f = sim_fcntl\n");
});

test("a release that an edit does not fit is refused, with the package and what it lacks", () => {
  const Dir = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-go-"));
  onTestFinished(() => fs.rmSync(Dir, { recursive: true }));
  fs.writeFileSync(path.join(Dir, "mutex.go"), "package sync\nfunc (m *Mutex) Lock() {\n}\n");
  const packages = [{ ImportPath: "sync", Dir, Standard: true, GoFiles: ["mutex.go"] }];
  expect(() => overlayFor(packages, packages, { version: "go1.99.0", minor: 99 } as Toolchain)).toThrow(
    /package sync of go1\.99\.0 to the simulation: it lacks Unlock\.\nSet SEEDBED_GO_BIN/,
  );
});
