/**
 * Gets a route to succeed that the service rejects in an object's current state. Creates a new object, and first sends
 * it the other writes, which may bring it into the required state.
 */
import { referencesOf, type Step } from "../flows/flow.ts";
import type { Explorer, Visit, VisitResult } from "./explorer.ts";
import type { Route } from "./routes.ts";
import { isAccepted } from "./search.ts";

const WRITES_MAX = 10;

/**
 * Returns a successful request to `route`, or undefined if no preceding write makes it succeed. `creator` is the route
 * that creates the object in the path of `route`. `results` holds an earlier request to each route.
 */
export async function enable(
  explorer: Explorer,
  route: Route,
  creator: Route,
  results: ReadonlyMap<Route, VisitResult>,
): Promise<VisitResult | undefined> {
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
  // Try each write alone, then all writes in sequence, then creating the object with other values of its enum fields.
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
