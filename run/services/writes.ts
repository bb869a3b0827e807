/** The floor of `mustWrite`: a run in which only reads succeeded says little about an application that has writes. */
import type { Floors } from "../scenario.ts";
import { type Application, isWrite, routeOf } from "./definition.ts";

const LISTED_MAX = 12;

export function writeGap({ requests = {}, skipped = {} }: Application): NonNullable<Floors["gap"]> {
  const writes = new Set(Object.keys(requests).filter((f) => isWrite(routeOf(f)!.method))); // the definition is valid
  const left = Object.entries(skipped).filter(([f]) => !Object.hasOwn(requests, f));
  const listed = left.slice(0, LISTED_MAX).map(([f, response]) => `${f}: ${response}`);
  if (left.length > LISTED_MAX) listed.push(`${left.length - LISTED_MAX} more`);
  const reason = `no write succeeded${left.length === 0 ? "" : ` (skipped ${listed.join("; ")})`}`;
  return (history) => (history.some(({ type, f }) => type === "ok" && writes.has(f)) ? null : reason);
}
