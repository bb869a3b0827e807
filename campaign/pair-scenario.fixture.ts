/** A working folder with a tiny scenario file, for tests of whole campaigns. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, beforeAll } from "vitest";

export const PAIR_FILE = "pair.scenario.mjs";

/** Every run writes the values 0 to 5, and fails if it has written both 1 and 4. */
export const PAIR_SOURCE = `const wrote = ({ history }, value) => history.some((entry) => entry.type === "ok" && entry.value === value);
const evidence = { property: "pair", lines: ["both were written"], proof: [] };
export const pair = {
  name: "pair", title: "fails after two particular writes",
  settings: { nodes: { kind: "choice", of: [1], about: "nodes" }, chaosUs: { kind: "choice", of: [100000], about: "length" } },
  faults: { kinds: [] },
  node: () => () => {},
  client: () => ({ invoke: async ({ value }) => ({ type: "ok", value }) }),
  operations: () => Array.from({ length: 6 }, (_, value) => ({ process: 0, afterUs: 1000, f: "write", value })),
  checks: [{
    name: "pair",
    check: (run) => ({ checker: "pair", operations: 1, ...(wrote(run, 1) && wrote(run, 4) ? { kind: "invalid", evidence } : { kind: "valid" }) }),
  }],
};
`;

/** Runs the tests of the calling file in a temporary folder that contains PAIR_FILE. */
export function inPairProject(): void {
  const before = process.cwd();
  let folder = "";
  beforeAll(() => {
    folder = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-pair-")));
    process.chdir(folder);
    fs.writeFileSync(PAIR_FILE, PAIR_SOURCE);
  });
  afterAll(() => {
    process.chdir(before);
    fs.rmSync(folder, { recursive: true });
  });
}
