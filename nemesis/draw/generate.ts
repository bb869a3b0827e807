/** Generates the fault plan of a seed by applying the table of patterns in patterns.ts. */
import type { Random } from "../../sim/random.ts";
import type { Fault, Plan } from "../plan.ts";
import { withoutSpared } from "../reach.ts";
import { endingBy } from "./last-loss.ts";
import { inOrder } from "./order.ts";
import { PATTERNS, type Pattern } from "./patterns.ts";
import { type GenerateOptions, stageOf } from "./stage.ts";
import { COPIES_MAX } from "./storms/silences.ts";

export type Drawn = { readonly fault: Fault; readonly pattern: Pattern };

/** Generates a plan. It only forks `random`, so other draws from that stream do not affect the plan. */
export function generatePlan(random: Random, options: GenerateOptions): Plan {
  return planOf(drawPatterns(random, options));
}

export function planOf(drawn: readonly Drawn[]): Plan {
  return { format: 1, faults: inOrder(drawn.map(({ fault }) => fault)) };
}

export function drawPatterns(
  random: Random,
  options: GenerateOptions,
  patterns: readonly Pattern[] = options.patterns ?? PATTERNS,
): Drawn[] {
  const stage = stageOf(random, options);
  const groups = new Set<Pattern["group"]>();
  const bounded = (fault: Fault): Fault =>
    fault.kind === "duplicate" && stage.profile.loadMax !== undefined ? { ...fault, copiesMax: COPIES_MAX } : fault;
  const excluded: string[] = [];
  let all: Drawn[] = [];
  for (const pattern of patterns) {
    const { name, group, needs = () => true, draw, displaces, endsEarlier, isRequired, stream = name } = pattern;
    if (stage.intensityPerMille === 0 && !isRequired) continue;
    if (groups.has(group) || excluded.includes(name) || !needs(stage, groups, random)) continue;
    excluded.push(...(pattern.excludes ?? []));
    const soFar = all.map(({ fault }) => fault);
    const result = draw(stream === null ? random : random.fork(stream), stage, soFar) ?? [];
    const drawn = "faults" in result ? result : { faults: result, calmFromUs: null };
    if (drawn.faults.length === 0) continue;
    if (group !== undefined) groups.add(group);
    const faults = isRequired ? drawn.faults : withoutSpared(drawn.faults, stage.spared, stage.nodes);
    all = all.filter((earlier) => earlier.pattern.isKept || !displaces?.(earlier.fault, drawn));
    if (endsEarlier && drawn.calmFromUs !== null) all = allEndingBy(all, drawn.calmFromUs, stage.startUs);
    all.push(...faults.map((fault) => ({ fault: bounded(fault), pattern })));
  }
  return all;
}

function allEndingBy(all: readonly Drawn[], endUs: number, startUs: number): Drawn[] {
  return all.flatMap(({ fault, pattern }) => {
    const shorter = endingBy(fault, endUs, startUs);
    return shorter === null ? [] : { fault: shorter, pattern };
  });
}
