/**
 * A user's project for tests of code coverage. Its comments say what a campaign must report: `// never` is a line that
 * is not executed, `// partly` has a branch that is not taken, and all else is covered.
 */

const SCENARIO = `import { scenario } from "seedbed";
import { guest } from "seedbed/guests";
import { program } from "./src/host.ts";

const guests = [guest("./src/service.ts"), guest("./src/worker.cjs")];
export const measured = scenario({
  name: "measured",
  title: "a Host program and two guests",
  settings: {
    nodes: { kind: "choice", of: [3], about: "nodes" },
    chaosUs: { kind: "choice", of: [1_000_000], about: "length" },
  },
  faults: { kinds: ["kill"], intensityPerMille: 5000 },
  node: () => (host) => [program, ...guests][Number(host.name.slice(1)) - 1](host),
  client: () => ({ invoke: async ({ value }) => ({ type: "ok", value }) }),
  operations: () => Array.from({ length: 20 }, (_, value) => ({ process: 0, afterUs: 40_000, f: "write", value })),
  checks: [{ name: "any", check: () => ({ checker: "any", operations: 1, kind: "valid" }) }],
});
`;

export const PROJECT: { readonly [file: string]: string } = {
  "measured.scenario.mjs": SCENARIO,
  "src/host.ts": `import type { Host } from "seedbed";
import legacy from "./legacy.cjs";
import { plain } from "./plain.mjs";
import { sign } from "./shared.ts";

enum Mode { Quick, Slow }

class Counter {
  #count = 0;
  constructor(private readonly step: number = 1) {}
  add(): number {
    this.#count += this.step;
    return this.#count;
  }
  reset(): void {
    this.#count = 0; // never
  }
}

export function unused(): string {
  return "</script><img src=x>"; // never
}

const forever = (): Promise<void> => new Promise(() => {});

export async function program(host: Host): Promise<void> {
  const text = "żółć 🌱🌱🌱🌱🌱🌱🌱🌱🌱🌱🌱🌱";
  const counter = new Counter();
  if (text.length > 0) counter.add(); // partly
  for (const mode of [Mode.Quick, Mode.Slow]) {
    if (mode === Mode.Slow) counter.add();
    switch (mode) {
      case Mode.Quick:
        break;
      case Mode.Slow:
        break;
      default: // partly
        counter.reset(); // never
    }
  }
  try {
    legacy(plain(sign(1)));
  } catch {
    counter.reset(); // never
  }
  /* v8 ignore start */
  if (host.name === "") counter.reset();
  /* v8 ignore stop */
  await forever();
  counter.reset(); // never
}
`,
  "src/shared.ts": `export function sign(value: number): number {
  if (value > 0) {
    return 1;
  }
  return -1;
}

export const dropped = (value: number): number => {
  return value; // never
};
`,
  "src/legacy.cjs": `module.exports = function (value) {
  return value || 2; // partly
};
`,
  "src/plain.mjs": `export function plain(value) {
  return value > 0 ? value : 0; // partly
}
`,
  "src/service.ts": `import { twice } from "twice";
import { plain } from "./plain.mjs";
import { sign } from "./shared.ts";

const place = import.meta.url.length > 0 && sign(twice(-plain(1)));
await Promise.resolve(place);
setInterval(() => {
  if (place === 0) // partly
    console.log("zero"); // never
}, 500);

export function exported(): void {
  console.log("exported"); // never
}
`,
  "src/worker.cjs": `#!/usr/bin/env node
const { late } = require("./late.mjs");
const name = __filename ?? "none"; // partly
function helper() {
  require("./unloaded.cjs"); // never
}
setInterval(() => late(name, helper), 500);
`,
  "src/late.mjs": `export function first() { return 1; } // never
const seen = new Set();
export const late = (name) => {
  if (seen.has(name)) return;
  seen.add(name);
};
export function shaken() {
  return seen.size; // never
}
`,
  "src/unloaded.cjs": `console.log("loaded"); // never
`,
  "src/orphan.ts": `export const orphan: number = Math.max(1, 2); // never
`,
  "src/types.ts": "export type Name = string;\n",
  "src/host.test.ts": 'throw new Error("a test");\n',
  "node_modules/twice/index.js": "exports.twice = (value) => value * 2;\n",
};

export type Gaps = { readonly never: readonly number[]; readonly partly: readonly number[] };

/** What the comments of a file say. */
export function markedGaps(file: string): Gaps {
  const marked = (mark: string): number[] =>
    PROJECT[file]!.split("\n").flatMap((line, i) => (line.endsWith(`// ${mark}`) ? [i + 1] : []));
  return { never: marked("never"), partly: marked("partly") };
}

/** The lines that lcov.info reports as not executed, by file. */
export function unexecutedIn(lcov: string): { readonly [file: string]: readonly number[] } {
  const records = lcov.split("end_of_record").filter((record) => record.includes("SF:"));
  const linesOf = (record: string): number[] => [...record.matchAll(/^DA:(\d+),0$/gm)].map(([, line]) => Number(line));
  return Object.fromEntries(records.map((record) => [/^SF:(.*)$/m.exec(record)![1]!, linesOf(record)]));
}
