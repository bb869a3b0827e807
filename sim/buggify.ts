/** Implements `host.buggify`, which makes a program take rare code paths at random, for one boot of a host. */
import { scale } from "./hash.ts";
import { PURPOSE } from "./kernel.ts";
import type { World } from "./world.ts";

const SITES_ACTIVE_PER_MILLION = 250_000;
const VISITS_TRUE_PER_MILLION = 250_000;

const buggified: WeakSet<World> = new WeakSet();

/** Whether `host.buggify` has returned true in this run. A program may then throw on purpose. */
export function hasBuggified(world: World): boolean {
  return buggified.has(world);
}

export function buggifier(world: World, boot: string): (site: string) => boolean {
  const counts = new Map<string, number>();
  return (site) => {
    if (!world.chance(SITES_ACTIVE_PER_MILLION, world.consumer(`buggify/${site}`), 0, PURPOSE.buggifySite))
      return false;
    const visit = (counts.get(site) ?? 0) + 1;
    counts.set(site, visit);
    const visits = world.consumer(`buggify/${site}/${boot}`);
    const isTrue = scale(world.outcome(visits, visit, PURPOSE.buggifyVisit), 1_000_000) < VISITS_TRUE_PER_MILLION;
    if (isTrue) buggified.add(world);
    return isTrue;
  };
}
