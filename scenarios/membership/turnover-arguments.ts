/** Draws the arguments of the turnover scenario's calls, including those at and beyond the documented limits. */
import type { Host, HostRandom } from "../../sim/host.ts";
import type { Registration } from "../../systems/balancer/directory.ts";
import type { Tags } from "../../systems/membership/membership.ts";
import { UNTIDY_TEXTS } from "../untidy.ts";

/** Service names that are prefixes of each other, and that resemble the keys under which they are stored. */
const SERVICES = ["web", "web", "web", "web-2", "web.proxy", "0_db"];
const FLAWS = [{ service: "Web" }, { host: "" }, { host: "a:1" }, { port: 0 }, { weight: 65_536 }, { weight: 0.5 }];

/** Returns valid tags. Some are empty, some recur, and some have the maximum size. */
export function drawTags(random: HostRandom): Tags {
  if (random.chance(100_000)) return random.pick([{}, tagsOfSize(1_024)]);
  const name = random.pick(UNTIDY_TEXTS);
  return { version: `${random.below(1_000)}`, ...Object.fromEntries([[name, random.pick(UNTIDY_TEXTS)]]) };
}

export function drawInvalidTags(random: HostRandom): Tags {
  return random.pick([tagsOfSize(1_025), { valid: "yes", version: 1 as never }]);
}

/**
 * Returns tags whose JSON has exactly `bytes` bytes. They contain multi-byte characters, to detect a limit that counts
 * characters instead of bytes.
 */
function tagsOfSize(bytes: number): Tags {
  return { a: "é".repeat(500) + "x".repeat(bytes - 1_008) };
}

/** Returns up to four valid backends. Half of them have addresses that other nodes publish too. */
export function drawBackends({ name, boot, random }: Host): Registration[] {
  return Array.from({ length: random.below(5) }, () => ({
    service: random.pick(SERVICES),
    ...(random.chance(500_000)
      ? { host: random.pick(["shared", "shared", "fd00::1"]), port: random.pick([80, 80, 65_535]) }
      : { host: name.split(":")[0]!, port: boot.incarnation }),
    weight: random.pick([0, 1, 1, 2, 10, 65_535]),
  }));
}

export function drawInvalidBackend(random: HostRandom): Registration {
  return { service: "web", host: "invalid", port: 80, weight: 1, ...random.pick(FLAWS) };
}
