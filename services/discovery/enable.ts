/** Reaches a route that is refused in the present state, by taking a new object through the writes that may enable it. */
import { referencesOf, type Step } from "../flows/flow.ts";
import type { Explorer, Visit, Visited } from "./explorer.ts";
import type { Route } from "./routes.ts";
import { isAccepted } from "./search.ts";

const WRITES_MAX = 10;

/** `creator` makes the object that `route` names. `results` has a visit of each route. Undefined if nothing helps. */
export async function enable(
  explorer: Explorer,
  route: Route,
  creator: Route,
  results: ReadonlyMap<Route, Visited>,
): Promise<Visited | undefined> {
  const first = results.get(creator)!.step;
  const choicesOf = ({ choices = {} }: Step): Visit[] =>
    Object.entries(choices).flatMap(([path, values]) =>
      values.map((value) => ({
        given: (name: string) => (name === path.split(".").at(-1) ? String(value) : undefined),
      })),
    );
  const writes = [...results]
    .filter(
      ([{ method }, { step, outcome }]) =>
        method !== "GET" && isAccepted(outcome) && referencesOf(step).includes(first.name!),
    )
    .flatMap(([source, { step }]) => [{}, ...choicesOf(step)].map((visit) => ({ source, visit })))
    .slice(0, WRITES_MAX);
  // Each write alone, then all in sequence, then other kinds of the object.
  const plans = [
    ...[...writes.map((each) => [each]), ...(writes.length > 1 ? [writes] : [])].map((all) => ({ creation: {}, all })),
    ...choicesOf(first).map((creation) => ({ creation, all: [null] })),
  ];
  for (const { creation, all } of plans) {
    const { length } = explorer.journal.steps;
    const { created } = await explorer.visit(creator, { ...creation, owner: `state ${length}`, isOptional: true });
    if (created === undefined) continue;
    const edit = (step: Step): Step =>
      JSON.parse(JSON.stringify(step).replaceAll(`{{${first.name}.`, `{{${created.step}.`)) as Step;
    for (const write of all) {
      if (write !== null)
        await explorer.visit(write.source, { ...write.visit, about: created, edit, isOptional: true });
      const visited = await explorer.visit(route, { about: created });
      if (!isAccepted(visited.outcome)) continue;
      for (const step of explorer.journal.steps.slice(length)) explorer.optional.delete(step);
      return visited;
    }
  }
  return undefined;
}
