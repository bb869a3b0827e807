/** Real processes are killed while they fill a store. SEEDBED_KILLS sets the number of kills. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as path from "node:path";
import { createInterface } from "node:readline";
import { pathToFileURL } from "node:url";
import { expect, inject, onTestFinished, test } from "vitest";
import "../cli/compiled.ts";
import { ENGINES, freshDirectory, SMALL } from "./engines.fixture.ts";
import { sweep } from "../sweep.ts";

const KILLS = Number(process.env["SEEDBED_KILLS"] ?? sweep(4, 10));
const FILLER = path.join(import.meta.dirname, "filler.fixture.mjs");

function moduleOf(name: string): string {
  return pathToFileURL(path.resolve(inject("compiledMain"), `../../systems/${name}/node/index.js`)).href;
}

const ENDINGS = ENGINES.flatMap((name) => ["", "process.exit(0);"].map((end) => [name, end]));

test.each(ENDINGS)("%s keeps the writes of a program that ends without closing it %s", (name, end) => {
  const script = `const db = await (await import(process.argv[1])).open(process.argv[2]);
    const runs = (await db.get("runs"))?.length ?? 0;
    await db.write([{ key: "runs", value: "x".repeat(runs + 1) }]);
    console.log(runs); ${end}`;
  const words = ["--input-type=module", "-e", script, moduleOf(name), freshDirectory()];
  expect([0, 1].map(() => execFileSync(process.execPath, words, { encoding: "utf8" }))).toEqual(["0\n", "1\n"]);
});

test.each(ENGINES)("%s loses nothing that was synced when its process is killed", async (name) => {
  const module = moduleOf(name);
  const directory = freshDirectory();
  let synced = 0;
  for (let round = 0; round <= KILLS; round++) {
    const child = spawn(process.execPath, [FILLER, module, directory, JSON.stringify(SMALL[name])], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    const exited = once(child, "exit");
    let lines = 0;
    for await (const line of createInterface({ input: child.stdout })) {
      const [what, count] = line.split(" ");
      if (what === "recovered" && Number(count) < synced) child.kill("SIGKILL");
      expect(Number(count), line).toBeGreaterThanOrEqual(synced);
      if (what === "synced") synced = Number(count);
      if (lines++ === 1 + ((round * 7) % 11)) setTimeout(() => child.kill("SIGKILL"), (round * 3) % 20);
    }
    expect((await exited)[1]).toBe("SIGKILL");
  }
  expect(synced).toBeGreaterThan(16 * KILLS);
});
