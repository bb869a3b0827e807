/** The version byte that begins every message, command, state and registry of the range store. */
import { withVersion } from "../kit/sealed.ts";
import type { Shape } from "../kit/shape.ts";

const VERSION = 1;

export function versioned<T>(shape: Shape<T>): Shape<T> {
  return withVersion(VERSION, shape);
}
