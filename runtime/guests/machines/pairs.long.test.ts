/** Compares random pairs of processes with Linux: each simulated outcome must be that of some real interleaving. */
import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Random } from "../../../sim/random.ts";
import { guest } from "../guest.ts";
import { onMachines } from "./machines.fixture.ts";

const { contents, prepare, stepper } = createRequire(import.meta.url)("./fixtures/calls.cjs");
const PAIRS = 40;
const ROUNDS = 25;

function drawProgram(random, text) {
  const steps = [];
  while (steps.length < 3) {
    const [name, other] = random.chance(670_000) ? ["a", "b"] : ["b", "a"];
    const single = [
      ...["exists", "links", "unlink"].map((call) => [call, name]),
      ...["exists", "mkdir", "rmdir"].map((call) => [call, "d"]),
      ...["rename", "link"].map((call) => [call, name, other]),
      ["list"],
    ];
    const writing = (flags) => [
      ["open", name, flags],
      ["write", text],
    ];
    const double = [...["w", "w", "wx", "a"].map(writing), [["open", name, "r"], ["read"]]];
    steps.push(...random.pick([...single.map((step) => [step]), ...double]));
  }
  return steps;
}

/** Returns every order in which two programs can take their steps, as lists of 0 and 1. */
function ordersOf(first, second) {
  if (first + second === 0) return [[]];
  return [
    ...(first > 0 ? ordersOf(first - 1, second).map((rest) => [0, ...rest]) : []),
    ...(second > 0 ? ordersOf(first, second - 1).map((rest) => [1, ...rest]) : []),
  ];
}

/** Maps each outcome of the pair on real files to whether one program after the other gives it too. */
function realOutcomes(pair, folder) {
  const outcomes = new Map();
  for (const order of ordersOf(pair[0].length, pair[1].length)) {
    prepare(folder);
    const opened = [];
    const steppers = pair.map(() => stepper(folder, opened));
    const results = [[], []];
    for (const side of order) results[side].push(steppers[side](pair[side][results[side].length]));
    const key = `${JSON.stringify([results[0], contents(folder)])} ${JSON.stringify(results[1])}`;
    const switches = order.filter((side, i) => i > 0 && side !== order[i - 1]).length;
    outcomes.set(key, outcomes.get(key) || switches === 1);
    for (const fd of opened) fs.closeSync(fd);
    fs.rmSync(folder, { recursive: true });
  }
  return outcomes;
}

test.runIf(process.platform === "linux")("pairs of processes have only the outcomes that Linux has", async () => {
  const root = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-pairs-"));
  onTestFinished(() => fs.rmSync(root, { recursive: true }));
  const random = new Random("pairs", "programs");
  const pairs = Array.from({ length: PAIRS }, () => [drawProgram(random, "xxx"), drawProgram(random, "y")]);
  const real = pairs.map((pair) => realOutcomes(pair, path.join(root, "pair")));
  const seen = pairs.map(() => new Set());
  const trials = PAIRS * ROUNDS;
  const side = (SIDE) =>
    guest(new URL("fixtures/pair.cjs", import.meta.url), {
      env: { SIDE, PAIRS: JSON.stringify(pairs), TRIALS: `${trials}` },
    });
  for (const seed of ["1", "2", "3", "4", "5", "6"]) {
    const script = (control) => control.run(trials * 2_100_000);
    const { n1, n2 } = await onMachines({ n1: side("0"), n2: side("1") }, script, { seed });
    expect([n1.length, n2.length]).toEqual([trials, trials]);
    for (const [trial, line] of n1.entries()) seen[trial % PAIRS].add(`${line} ${n2[trial]}`);
  }
  const impossible = pairs.flatMap((pair, i) => [...seen[i]].flatMap((key) => (real[i].has(key) ? [] : { pair, key })));
  expect(impossible).toEqual([]);
  const possible = real.flatMap((all, i) =>
    [...all].map(([key, isSerial]) => ({ isSerial, isFound: seen[i].has(key) })),
  );
  const shareFound = (isSerial) => {
    const some = possible.filter((each) => each.isSerial === isSerial);
    return some.filter(({ isFound }) => isFound).length / some.length;
  };
  expect(shareFound(true)).toBe(1);
  expect(shareFound(false)).toBeGreaterThan(0.5);
});
