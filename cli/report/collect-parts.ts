/** Collects the fault kinds, checkers and history formats that `seedbed list` shows. This loads every checker. */
import { CHECKERS } from "../../checkers/check.ts";
import { FORMATS } from "../../checkers/formats/read-history.ts";
import { PLAN_KINDS, familyOf, harmOf } from "../../nemesis/kinds/registry.ts";
import type { ListParts } from "./list-parts.ts";

export function collectParts(): ListParts {
  return {
    faults: PLAN_KINDS.map((kind) => ({ kind, family: familyOf(kind), harm: harmOf({ kind }) })),
    checkers: CHECKERS.map(({ name, summary, options }) => ({ name, summary, options })),
    formats: FORMATS,
  };
}
