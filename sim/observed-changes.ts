/**
 * Reduces observations to what a trace records: the scalar fields that have changed since the host's last observation
 * of the same kind. Recording whole logs and states at each step would dominate every trace. The first observation of
 * each boot has all its scalar fields.
 */
import type { PlainData } from "./host.ts";
import type { Incarnation } from "./kernel.ts";

type Scalars = { readonly [key: string]: PlainData };

export class ObservedChanges {
  readonly #last: WeakMap<Incarnation, Map<string, Scalars>> = new WeakMap();

  /** Returns the fields of an observation that the trace should record, or null if no scalar field has changed. */
  of(incarnation: Incarnation, observed: string, value: unknown): Scalars | null {
    let ofBoot = this.#last.get(incarnation);
    if (ofBoot === undefined) {
      ofBoot = new Map();
      this.#last.set(incarnation, ofBoot);
    }
    const nested = nestedOf(observed, value);
    const source = nested === null ? observed : `${observed} ${nested.label} ${nested.incarnation}`;
    const before = ofBoot.get(source);
    const scalars = scalarsOf(nested === null ? value : nested.data);
    ofBoot.set(source, { ...before, ...scalars });
    const changes: Record<string, PlainData> = {};
    for (const [key, field] of Object.entries(scalars)) {
      // Always record `name`, because two consecutive steps with the same name are still separate steps.
      if (key === "name" || before?.[key] !== field) changes[key] = field;
    }
    if (before !== undefined && Object.keys(changes).length === 0) return null;
    return nested === null ? { observed, ...changes } : { observed, label: nested.label, ...changes };
  }
}

type Labelled = { readonly label: string; readonly incarnation: number; readonly data: unknown };

/**
 * Returns the observation with its label if it comes from a nested host (systems/kit/nested-host.ts), or else null.
 * Changes are tracked separately for each nested host.
 */
function nestedOf(observed: string, value: unknown): Labelled | null {
  const isLabelled = observed.startsWith("nested/") && typeof (value as Labelled | null)?.label === "string";
  return isLabelled ? (value as Labelled) : null;
}

function scalarsOf(value: unknown): Scalars {
  if (typeof value !== "object" || value === null) return isScalar(value) ? { value } : {};
  return Object.fromEntries(Object.entries(value).filter(([, field]) => isScalar(field))) as Scalars;
}

function isScalar(value: unknown): value is string | number | boolean | null {
  return value === null || typeof value === "string" || typeof value === "number" || typeof value === "boolean";
}
