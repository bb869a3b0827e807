/** Warns about the scenario fields `edition` and `hasStrictServers`, which are accepted and have no effect. */
import { warn } from "../warnings.ts";

/** Warns that a field with its value, such as `edition "0.9"`, no longer selects older defaults. */
export function warnOfOlderDefaults(field: string): void {
  warn(`${field} no longer selects older defaults: every test has the same ones, so delete the field`);
}
