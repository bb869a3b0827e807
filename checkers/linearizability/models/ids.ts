/** Sequential models of id generators, with unique or with increasing ids. A pending call has no observable effect. */
import { type Operation, show } from "../../history.ts";
import type { Model } from "../model.ts";
import { compareText, keyOfValue } from "../../values.ts";

const COMMON = {
  functions: ["generate"],
  describe: (operation: Operation): string => `generate() -> ${operation.isPending ? "?" : show(operation.output)}`,
  isPure: (operation: Operation): boolean => operation.isPending,
};

/** Returns the model of a generator whose ids must be unique. The state lists the ids issued so far. */
export function uniqueIdsModel(): Model<readonly string[]> {
  return {
    ...COMMON,
    name: "unique-ids",
    init: [],
    step: (given, operation) => {
      if (operation.isPending) return [given];
      const key = `${keyOfValue(operation.output)}`;
      return given.includes(key) ? [] : [[...given, key].sort(compareText)];
    },
    hash: (given) => JSON.stringify(given),
    describeState: (given) => `${given.length} ids issued`,
  };
}

/** Returns the model of a generator whose ids must increase. The state is the last id issued. */
export function monotonicIdsModel(): Model<number> {
  return {
    ...COMMON,
    name: "monotonic-ids",
    init: Number.NEGATIVE_INFINITY,
    problemWith: (operation) =>
      operation.isPending || typeof operation.output === "number" ? undefined : "a number as id",
    step: (last, operation) => {
      if (operation.isPending) return [last];
      return Number(operation.output) > last ? [Number(operation.output)] : [];
    },
    hash: (last) => last,
    describeState: (last) => (last === Number.NEGATIVE_INFINITY ? "no id yet" : `last id ${last}`),
  };
}
