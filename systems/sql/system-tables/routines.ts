/** Helpers for declaring the SQL functions that need the session or the catalogue. */
import type { Catalog, SessionRoutine } from "../expressions/scope.ts";
import { chooseOverload } from "../functions/index.ts";
import { typeByName } from "../types/index.ts";

export type Routines = readonly (SessionRoutine & { readonly name: string })[];

/** Declares one overload of a SQL function. `signature` looks like "text int4 -> text". */
export function routine(
  name: string,
  signature: string,
  call: SessionRoutine["call"],
  traits: Pick<SessionRoutine, "isStrict" | "volatility"> = {},
): Routines {
  const parameters = signature.match(/\w+/g)!.map((type) => typeByName(type)!);
  return [{ name, result: parameters.pop()!, parameters, call, ...traits }];
}

export function routineLookup(groups: readonly Routines[]): Catalog["routine"] {
  const all = groups.flat();
  return (name, types) => {
    const candidates = all.filter((each) => each.name === name);
    return candidates.length === 0 ? null : chooseOverload(name, candidates, types);
  };
}
