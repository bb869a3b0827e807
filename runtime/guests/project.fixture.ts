/** Writes small projects into a temporary directory, and runs them as guests. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll } from "vitest";
import type { GuestOptions } from "./boot.ts";
import { guest } from "./guest.ts";
import { type Simulated, simulate } from "./run.fixture.ts";

/** A text that begins with "-> " is the target of a link. */
export type Files = { readonly [name: string]: string };

/** Call it once, at the top of a test file. The returned function gives the path of a project's first file. */
export function projects(): (files: Files) => string {
  const root = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-projects-")));
  afterAll(() => fs.rmSync(root, { recursive: true }));
  let count = 0;
  return (files) => {
    // Each has a path of another length.
    const folder = path.join(root, "x".repeat(++count), "the project");
    fs.mkdirSync(path.join(folder, "node_modules"), { recursive: true });
    for (const [name, text] of Object.entries(files)) {
      const file = path.join(folder, name);
      fs.mkdirSync(path.dirname(file), { recursive: true });
      if (text.startsWith("-> ")) fs.symlinkSync(text.slice(3), file);
      else fs.writeFileSync(file, text);
    }
    return path.join(folder, Object.keys(files)[0]!);
  };
}

/** Runs a script until it ends. */
export function runScript(entry: string, options: GuestOptions = {}): Promise<Simulated> {
  const script = guest(entry, { isScript: true, ...options });
  return simulate({ n1: (host) => (host.boot.incarnation === 1 ? script(host) : undefined) }, (control) =>
    control.run(1_000_000),
  );
}
