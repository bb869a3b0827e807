import { validVerdict } from "../../run/checks.ts";
import { execute } from "../../run/execute.ts";
import { scenario } from "../../run/scenario.ts";
import { guest } from "../../runtime/guests/guest.ts";

/** A whole run of one guest that stays up. */
export function runWith(entry: string): ReturnType<typeof execute> {
  const program = guest(entry);
  const probing = scenario({
    name: "probing",
    title: "one guest without faults",
    nodeNames: ["n1"],
    node: () => program,
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [{ process: 0, afterUs: 0, f: "read", value: null }],
    faults: { kinds: [] },
    checks: [{ name: "any", check: () => validVerdict("any", 1) }],
  });
  return execute(probing, { seed: "1" });
}
