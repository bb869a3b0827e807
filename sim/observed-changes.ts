/**
 * What a trace keeps of observations: numbers, texts and truth values, and of these what changed since the host last
 * reported the same observation. Whole logs and states at each step would make up most of every trace. A new boot
 * begins with everything.
 */
import type { PlainData } from "./host.ts";
import type { Incarnation } from "./kernel.ts";

type Scalars = { readonly [key: string]: PlainData };

export class ObservedChanges {
  readonly #last: WeakMap<Incarnation, Map<string, Scalars>> = new WeakMap();

  /** Null: nothing that a trace keeps has changed. */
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
      // The name of a step is kept: two steps of one name in a row are two steps.
      if (key === "name" || before?.[key] !== field) changes[key] = field;
    }
    if (before !== undefined && Object.keys(changes).length === 0) return null;
    return nested === null ? { observed, ...changes } : { observed, label: nested.label, ...changes };
  }
}

type Labelled = { readonly label: string; readonly incarnation: number; readonly data: unknown };

/** The observations of each nested host (systems/kit/nested-host.ts) are compared with its own earlier ones. */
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
