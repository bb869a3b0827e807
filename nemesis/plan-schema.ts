/**
 * The schema of a plan, made of the records of the kinds. Objects are strict: a field that nobody reads would make a
 * plan look as if it did something. Only the first plan that is parsed pays for building it.
 */
import { z } from "zod";
import { type FaultKind, PLAN_KINDS, isFaultKind, KINDS } from "./kinds/registry.ts";
import type { Fault, Plan } from "./plan.ts";

/** A drawn plan has some tens; one of this size keeps a run busy for its whole time. */
const FAULTS_MAX = 10_000;

const faultSchema = z.lazy((): z.ZodType<Fault> => {
  const [first, ...others] = PLAN_KINDS.map((kind) =>
    z.strictObject({ kind: z.literal(kind), ...KINDS[kind].fields() }),
  );
  // Each schema is held to the type of its field where it is written (SchemasOf); here they are put together.
  return z.discriminatedUnion("kind", [first!, ...others]) as unknown as z.ZodType<Fault>;
});

export const planSchema: z.ZodType<Plan> = z.strictObject({
  format: z.literal(1),
  faults: z.array(faultSchema).max(FAULTS_MAX),
});

/** The fields of a kind, for suggestions; empty for an unknown kind. */
export function fieldsOf(kind: unknown): readonly string[] {
  return typeof kind === "string" && isFaultKind(kind) ? ["kind", ...Object.keys(KINDS[kind].fields())] : [];
}

/** The fields of a kind that say where and how it acts. An optional field ends with "?". */
export function ownFieldsOf(kind: FaultKind): string[] {
  return Object.entries<z.ZodType>(KINDS[kind].fields())
    .filter(([name]) => !["atUs", "when", "struck", "isDummy", "layer", "step"].includes(name))
    .map(([name, schema]) => (z.object({ [name]: schema }).safeParse({}).success ? `${name}?` : name));
}
