/** Finds the processes of a PlusCal algorithm that never start because of their identifiers. */
import { formulaAt, type Model } from "../eval/model.ts";
import type { Scope } from "../eval/scope.ts";
import { elementsOf } from "../modules/native.ts";
import type { LoadedAlgorithm } from "../pluscal/read.ts";
import { showValue } from "../values/print.ts";
import type { Value } from "../values/types.ts";
import { attempt } from "./algorithm-steps.ts";
import { inState, NO_STATE } from "./checks.ts";

/**
 * Messages about PlusCal processes that never start. An empty set of identifiers is only a warning, because a
 * configuration may intend it.
 */
type IdleProcesses = { readonly notChecked: Set<string>; readonly warnings: Set<string> };

export function idleProcesses(model: Model): IdleProcesses {
  const { algorithms, scopesOf } = model.compiler.library;
  const found: IdleProcesses = { notChecked: new Set(), warnings: new Set() };
  for (const algorithm of algorithms)
    for (const scope of scopesOf.get(algorithm.status.module) ?? []) inspect(model, algorithm, scope, found);
  return found;
}

function inspect(model: Model, { status, origins }: LoadedAlgorithm, scope: Scope, found: IdleProcesses): void {
  const init = scope.names.get("Init");
  // Skip a parameterized instance of the module, because its arguments are not known here.
  if (init?.kind !== "definition" || init.up !== undefined) return;
  const processes = new Map(origins.flatMap((origin) => origin.processes.map(({ name, ids }) => [name, ids] as const)));
  const owners = new Map<Value, string>();
  for (const [name, ids] of processes) {
    const all = attempt(() =>
      elementsOf(model.machine, inState(model, NO_STATE, formulaAt(model, name, ids, scope).evaluate)),
    );
    if (typeof all === "string") continue;
    const subject = `process ${name} of module ${status.module}`;
    if (all.length === 0) found.warnings.add(`${subject} never runs: its set of identifiers is empty`);
    const shared = all.find((id) => owners.has(id));
    // `pc` holds one label per identifier, so only one of two processes with the same identifier starts. Without `pc`,
    // both run.
    if (shared !== undefined && scope.names.has("pc"))
      found.notChecked.add(
        `${subject} never starts as ${showValue(shared)}: process ${owners.get(shared)} has the same identifier`,
      );
    for (const id of all) owners.set(id, name);
  }
}
