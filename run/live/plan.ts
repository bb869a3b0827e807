/** Validates and generates the fault plans of live runs. */
import { namesBusiest } from "../../nemesis/execute/busiest.ts";
import { showValue, suggestion, valueAt } from "../../nemesis/issue.ts";
import type { DrawContext } from "../../nemesis/kinds/record.ts";
import { drawFault, isFaultKind } from "../../nemesis/kinds/registry.ts";
import { PlanError, parsePlan } from "../../nemesis/parse-plan.ts";
import type { Fault, Plan } from "../../nemesis/plan.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { type Random, shuffled } from "../../sim/random.ts";
import { LIVE_FAULT_KINDS, type LiveFaultKind, type LiveTarget } from "./target.ts";

const FAULT_US = { min: 1_000_000, max: 5_000_000 };
const FIRST_FAULT_US = 1_000_000;
const APPLIED = `Live runs apply ${LIVE_FAULT_KINDS.join(", ")}.`;

function isLiveKind(kind: string): kind is LiveFaultKind {
  return (LIVE_FAULT_KINDS as readonly string[]).includes(kind);
}

function cannotApply(kind: string): string {
  return `${showValue(kind)} cannot be applied to a real process.`;
}

/** Parses the value of `--faults`: "none", or fault kinds separated by commas. Throws UsageError. */
export function parseKinds(text: string): readonly LiveFaultKind[] {
  if (text === "none") return [];
  return text.split(",").map((kind) => {
    if (isLiveKind(kind)) return kind;
    if (isFaultKind(kind)) throw new UsageError(`--faults: ${cannotApply(kind)} ${APPLIED}`);
    throw new UsageError(`--faults: unknown kind ${showValue(kind)}. ${suggestion(kind, LIVE_FAULT_KINDS, "Kinds")}`);
  });
}

/** Validates a plan, and refuses what only the simulator can do. Throws PlanError. */
export function parseLivePlan(json: unknown, source: string, nodes: readonly string[], roles: readonly string[]): Plan {
  const faults = valueAt(json, ["faults"]);
  (Array.isArray(faults) ? faults : []).forEach((fault: unknown, i) => {
    const refuse = (field: string, what: string, next: string): never => {
      throw new PlanError(source, `faults[${i}].${field}`, what, next);
    };
    const kind = valueAt(fault, ["kind"]);
    const hosts = valueAt(fault, ["hosts"]);
    if (typeof kind === "string" && isFaultKind(kind) && !isLiveKind(kind)) refuse("kind", cannotApply(kind), APPLIED);
    if (valueAt(fault, ["when"]) !== undefined)
      refuse("when", "a real process reports no points for a trigger.", 'Give a time with "atUs".');
    if (valueAt(fault, ["correlationPerMillion"]) !== undefined)
      refuse("correlationPerMillion", "a live run drops each packet independently.", "Omit the field.");
    if (kind !== "partition" && kind !== "loss" && Array.isArray(hosts) && hosts.includes("clients"))
      refuse("hosts", "the clients of a live run are not processes of their own.", "Name nodes.");
  });
  const plan = parsePlan(json, { hosts: nodes, groups: [], targets: roles, kinds: LIVE_FAULT_KINDS, source });
  const index = plan.faults.findIndex(namesBusiest);
  if (index < 0) return plan;
  throw new PlanError(source, `faults[${index}]`, 'a live run does not count messages for "busiest".', "Name a node.");
}

/**
 * Draws a plan with one fault at a time, each followed by a quiet period. The kinds take turns, so a short run has as
 * many different kinds as fit.
 */
export function drawLivePlan(
  random: Random,
  { faultUs = FAULT_US, roles = {} }: Pick<LiveTarget, "faultUs" | "roles">,
  run: { readonly kinds: readonly LiveFaultKind[]; readonly nodes: readonly string[]; readonly durationUs: number },
): Plan {
  const { kinds, nodes, durationUs } = run;
  const names = Object.keys(roles);
  const startUs = Math.min(FIRST_FAULT_US, Math.floor(durationUs / 4));
  const context: DrawContext = {
    nodes,
    clients: [],
    groups: [],
    targets: names.length === 0 ? [] : ["leader"],
    startUs,
    endUs: durationUs,
    driftPpmMax: 0,
    points: { disk: [], message: [], mark: [], state: [] },
  };
  // Always wipe the same node, because no replicated system survives the loss of every disk.
  const wiped = random.pick(nodes);
  const faults: Fault[] = [];
  let turn: LiveFaultKind[] = [];
  for (let atUs = startUs; kinds.length > 0 && atUs < durationUs - startUs; ) {
    if (turn.length === 0) turn = [...shuffled(kinds, (bound) => random.below(bound))];
    const forUs = Math.min(random.between(faultUs.min, faultUs.max), durationUs - atUs);
    const fault = drawFault(turn.pop()!, random, context, { atUs, forUs });
    const role = names.length === 0 ? "leader" : random.pick(names);
    faults.push(fault.kind === "wipe" ? { ...fault, hosts: [wiped] } : adapt(fault, role));
    atUs += forUs + random.between(faultUs.min, faultUs.max);
  }
  return { format: 1, faults };
}

/**
 * Adapts a fault that was drawn for the simulator to a live run: replaces the target "leader" with `role`, and removes
 * correlated packet loss.
 */
function adapt(fault: Fault, role: string): Fault {
  const rename = (entry: string): string => entry.replace(/(?<=^|>)leader(?=$|>)/, () => role);
  const fields = Object.entries(fault)
    .filter(([name]) => name !== "correlationPerMillion")
    .map(([name, value]) => [name, Array.isArray(value) ? value.map(rename) : value]);
  return Object.fromEntries(fields) as Fault;
}
