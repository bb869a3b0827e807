/** The decisions of `host.buggify` for one boot. */
import { scale } from "./hash.ts";
import { PURPOSE } from "./kernel.ts";
import type { World } from "./world.ts";

const SITES_ACTIVE_PER_MILLION = 250_000;
const VISITS_TRUE_PER_MILLION = 250_000;

export function buggifier(world: World, boot: string): (site: string) => boolean {
  const counts = new Map<string, number>();
  return (site) => {
    if (!world.chance(SITES_ACTIVE_PER_MILLION, world.consumer(`buggify/${site}`), 0, PURPOSE.buggifySite))
      return false;
    const visit = (counts.get(site) ?? 0) + 1;
    counts.set(site, visit);
    const visits = world.consumer(`buggify/${site}/${boot}`);
    return scale(world.outcome(visits, visit, PURPOSE.buggifyVisit), 1_000_000) < VISITS_TRUE_PER_MILLION;
  };
}
