/**
 * Validates the objects that callers pass to a store. Unknown fields are errors, so a misspelt option is not ignored.
 */
import { unknownOptionText } from "../../sim/unknown-options.ts";
import { type KeyRange, StorageError, type WriteOptions } from "./store.ts";

const WRITE_OPTIONS = ["sync"];
const RANGE_FIELDS = ["gt", "gte", "lt", "lte", "reverse"];

export function invalid(message: string, options?: ErrorOptions): StorageError {
  return new StorageError("INVALID_ARGUMENT", message, options);
}

/**
 * Throws INVALID_ARGUMENT if `object` has a field that is not in `known`, unless its value is undefined. `what` names
 * the object in the message.
 */
export function checkFields(object: object, known: readonly string[], what: string): void {
  if (typeof object !== "object" || object === null) throw invalid(`${what} must be an object.`);
  for (const name in object)
    if (!known.includes(name) && object[name as keyof object] !== undefined)
      throw invalid(unknownOptionText(what, name, known));
}

function flagOf(name: string, value: boolean | undefined): boolean {
  if (value !== undefined && typeof value !== "boolean") throw invalid(`The option ${name} must be a boolean.`);
  return value === true;
}

export function asksForSync(options: WriteOptions | undefined): boolean {
  if (options === undefined) return false;
  checkFields(options, WRITE_OPTIONS, "The last argument of a write");
  return flagOf("sync", options.sync);
}

export function checkRange(range: KeyRange): void {
  checkFields(range, RANGE_FIELDS, "A range");
  flagOf("reverse", range.reverse);
}
