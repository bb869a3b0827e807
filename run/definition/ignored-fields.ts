/** Warns about the scenario fields `edition` and `hasStrictServers`, which are accepted and have no effect. */
import { warn } from "../warnings.ts";

/** Warns that a scenario's field has no effect. `field` is its name and value, such as `edition "0.9"`. */
export function warnOfOlderDefaults(field: string): void {
  warn(`${field} no longer selects older defaults: every test has the same ones, so delete the field`);
}
