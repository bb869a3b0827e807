/** Times at which keys end, in the four ways in which commands name them. */
import { RedisError } from "../errors.ts";
import { integerOf } from "../numbers.ts";

export type TimeUnit = "ex" | "px" | "exat" | "pxat";

/** Beyond this a time in milliseconds is no integer of 64 bits. */
const MS_MAX = Number(2n ** 63n);

const invalid = (name: string): RedisError => new RedisError(`ERR invalid expire time in '${name}' command`);

/** Milliseconds since 1970. `name`: that of the command, for what it answers to an impossible time. */
export function timeOf(text: string, unit: TimeUnit, nowMs: number, name: string): number {
  const value = integerOf(text);
  const ms = unit === "ex" || unit === "exat" ? value * 1000 : value;
  const at = unit === "ex" || unit === "px" ? ms + nowMs : ms;
  if (Math.abs(ms) >= MS_MAX || at >= MS_MAX) throw invalid(name);
  return at;
}

/** Like `timeOf`, for commands that write a value, which has to last for a while. */
export function lastingTimeOf(text: string, unit: TimeUnit, nowMs: number, name: string): number {
  if (integerOf(text) <= 0) throw invalid(name);
  return timeOf(text, unit, nowMs, name);
}
