/** Parses the expiry times of keys, in the four forms that commands accept: EX, PX, EXAT and PXAT. */
import { RedisError } from "../errors.ts";
import { integerOf } from "../numbers.ts";

export type TimeUnit = "ex" | "px" | "exat" | "pxat";

/** The first time in milliseconds that does not fit into a signed 64-bit integer. */
const MS_MAX = Number(2n ** 63n);

const invalid = (name: string): RedisError => new RedisError(`ERR invalid expire time in '${name}' command`);

/**
 * Converts an expiry argument to Unix time in milliseconds. `name` is the command's name, for the error about an
 * invalid time.
 */
export function timeOf(text: string, unit: TimeUnit, nowMs: number, name: string): number {
  const value = integerOf(text);
  const ms = unit === "ex" || unit === "exat" ? value * 1000 : value;
  const at = unit === "ex" || unit === "px" ? ms + nowMs : ms;
  if (Math.abs(ms) >= MS_MAX || at >= MS_MAX) throw invalid(name);
  return at;
}

/** Like `timeOf`, but rejects an argument that is not positive, as commands that write a value do. */
export function positiveTimeOf(text: string, unit: TimeUnit, nowMs: number, name: string): number {
  if (integerOf(text) <= 0) throw invalid(name);
  return timeOf(text, unit, nowMs, name);
}
