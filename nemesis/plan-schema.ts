/**
 * Builds the schema of a plan from the definitions of the fault kinds. Unknown fields are rejected, because an ignored
 * field would make a plan appear to do something that it does not. The schema is built when the first plan is parsed.
 */
import { z } from "zod";
import { type FaultKind, PLAN_KINDS, KINDS } from "./kinds/registry.ts";
import type { Fault, Plan } from "./plan.ts";

/**
 * Maximum number of faults in a plan. A generated plan has a few dozen, and this many would keep a run busy for its
 * whole duration.
 */
const FAULTS_MAX = 10_000;

const faultSchema = z.lazy((): z.ZodType<Fault> => {
  const [first, ...others] = PLAN_KINDS.map((kind) =>
    z.strictObject({ kind: z.literal(kind), ...KINDS[kind].fields() }),
  );
  // The cast is safe, because `SchemasOf` checks each field's schema against its type where the fault kind is defined.
  return z.discriminatedUnion("kind", [first!, ...others]) as unknown as z.ZodType<Fault>;
});

export const planSchema: z.ZodType<Plan> = z.strictObject({
  format: z.literal(1),
  faults: z.array(faultSchema).max(FAULTS_MAX),
});

/**
 * Returns the names of a fault kind's fields, without the common fields for its start and for bookkeeping. The name of
 * an optional field ends with "?".
 */
export function ownFieldsOf(kind: FaultKind): string[] {
  return Object.entries<z.ZodType>(KINDS[kind].fields())
    .filter(([name]) => !["atUs", "when", "struck", "isDummy", "layer", "step"].includes(name))
    .map(([name, schema]) => (z.object({ [name]: schema }).safeParse({}).success ? `${name}?` : name));
}
