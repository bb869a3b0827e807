/**
 * The organizer's full-screen program, from the built package, in a pseudo-terminal (script, of util-linux). Processor
 * time is read from Linux's /proc, and includes all threads.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { processorMs } from "../../runtime/processes/spawn.ts";
import { open, ROOT } from "../../systems/organizer/node/index.ts";
import { plainEnv } from "../package/pack.ts";
import { builtMain } from "./built.ts";
import { headline, median, row } from "./measure.ts";

const REPEATS = 10;
/** Each list is pressed REPEATS times. */
const KEYS: { readonly [name: string]: readonly string[] } = {
  "move the selection": ["j", "j"],
  "collapse and expand": ["g", " ", " "],
  "complete a task": ["x", "x"],
  reorder: ["J", "K"],
  "delete and undo": ["d", "u"],
  "type a note": ["a", "n", "o", "t", "e", "\r", "\r"],
  search: ["/", "7", "7", "\r", "\r"],
  "mind map": ["v", "j", "v"],
  "next task": ["n"],
};

export async function benchOrganizer(): Promise<void> {
  if (process.platform !== "linux") return row("skipped", "", "it reads /proc, which only Linux has");
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-"));
  try {
    const main = builtMain();
    for (const count of [10_000, 100_000]) {
      const directory = path.join(folder, `notes-${count}`);
      const changes = await fill(directory, count);
      const opens: number[] = [];
      for (let i = 0; i < 3; i++) opens.push(await drive(main, directory, async (spentMs) => spentMs()));
      const name = `${count.toLocaleString("en")} notes`;
      headline(
        `open ${name}`,
        `${(median(opens) / 1_000).toFixed(2)} s`,
        `processor time to the first screen; ${changes.toLocaleString("en")} changes`,
      );
      const costs = await drive(main, directory, pressAll);
      for (const [kind, ms] of costs) row(kind, `${ms.toFixed(1)} ms`);
      const [slowest, ms] = costs.reduce((most, cost) => (cost[1] > most[1] ? cost : most));
      headline(
        `a key with ${name}`,
        `${ms.toFixed(0)} ms`,
        `mean of the slowest kind (${slowest}); ${costs[0]![1].toFixed(0)} ms to ${costs[0]![0]}`,
      );
    }
  } finally {
    fs.rmSync(folder, { recursive: true });
  }
}

/** Projects of 100 notes, each added by a change of its own. A quarter are edited later, and a quarter completed. */
async function fill(directory: string, count: number): Promise<number> {
  const { notebook, close } = await open(directory);
  notebook.add([{ text: "query: is:open #tag7" }, { text: "plot: done" }]);
  let parent = ROOT;
  for (let i = 2; i < count; i++) {
    const isProject = i % 100 === 2;
    const text = `Note ${i} about the things that are still to do #tag${i % 50}`;
    const [id] = notebook.add([{ text, status: i % 2 === 0 ? "note" : "open" }], { parent: isProject ? ROOT : parent });
    if (isProject) parent = id!;
    if (i % 4 === 0) notebook.edit(id!, text.replace("things", "many things"));
    if (i % 4 === 1) notebook.setStatus(id!, notebook.nowMs());
    if (i % 1_000 === 0) await notebook.log.saved();
  }
  await close();
  return notebook.log.entries.length;
}

type Press = (key: string) => Promise<void>;

async function pressAll(spentMs: () => number, press: Press): Promise<[string, number][]> {
  const costs: [string, number][] = [];
  for (const [name, keys] of Object.entries(KEYS)) {
    const beforeMs = spentMs();
    for (let i = 0; i < REPEATS; i++) for (const key of keys) await press(key);
    costs.push([name, (spentMs() - beforeMs) / (REPEATS * keys.length)]);
  }
  return costs;
}

/** Calls `use` once the first screen is drawn. */
async function drive<T>(
  main: string,
  directory: string,
  use: (spentMs: () => number, press: Press) => Promise<T>,
): Promise<T> {
  const command = `stty cols 120 rows 40; echo $$; exec '${process.execPath}' '${main}' organize '${directory}'`;
  const child = spawn("script", ["-qefc", command, "/dev/null"], { env: { ...plainEnv(), TERM: "xterm" } });
  const closed = once(child, "close");
  let output = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => (output += text));
  while (!output.includes("q quit")) {
    if (child.exitCode !== null) throw new Error(`The organizer has ended: ${output}`);
    await sleep(2);
  }
  const pid = Number.parseInt(output, 10);
  const press: Press = async (key) => {
    child.stdin.write(key);
    await once(child.stdout, "data");
    await sleep(20);
  };
  const result = await use(() => processorMs(pid)!, press);
  child.stdin.write("\u0003");
  await closed;
  return result;
}
