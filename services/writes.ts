/**
 * Sets the requirement that writes succeed, since a run in which only reads succeeded says little about an application
 * that has writes.
 */
import type { Floors } from "../run/scenario.ts";
import { type Application, isWrite, routeOf } from "./definition.ts";
import { type Flow, methodOf, routeOfStep } from "./flows/flow.ts";

const LISTED_MAX = 12;

export function writeFloors(application: Application, flows: readonly Flow[]): Pick<Floors, "writes" | "gap"> {
  const { requests = {}, client, mustWrite } = application;
  if (mustWrite === false) return { writes: [] };
  // The operations of a custom client have no HTTP methods, so keep the default, which recognizes writes by their
  // names.
  if (client !== undefined) return {};
  const routes = Object.keys(requests).filter((f) => isWrite(routeOf(f)!.method)); // validation ensures that each name is a route
  const writes = [
    ...routes.map((f) => requests[f]!.f ?? f),
    ...flows.flatMap(({ steps }) => steps.filter((step) => isWrite(methodOf(step))).map(routeOfStep)),
  ];
  return mustWrite === true ? { writes, gap: writeGap(application, new Set(writes)) } : { writes };
}

function writeGap(
  { requests = {}, skipped = {} }: Application,
  writes: ReadonlySet<string>,
): NonNullable<Floors["gap"]> {
  const left = Object.entries(skipped).filter(([f]) => !Object.hasOwn(requests, f));
  const listed = left.slice(0, LISTED_MAX).map(([f, response]) => `${f}: ${response}`);
  if (left.length > LISTED_MAX) listed.push(`${left.length - LISTED_MAX} more`);
  const reason = `no write succeeded${left.length === 0 ? "" : ` (skipped ${listed.join("; ")})`}`;
  return (history) => (history.some(({ type, f }) => type === "ok" && writes.has(f)) ? null : reason);
}
