/**
 * Estimates the shortest interval of a cron schedule from its pattern. The libraries' own next-run functions differ,
 * and some have none.
 */

type Unit = number | { readonly start: number; readonly end: number; readonly step: number };
type Rule = { readonly [name in "second" | "minute" | "hour"]?: Unit | readonly Unit[] | null };

const DAY_MS = 86_400_000;
const NAMED: { readonly [name: string]: number } = { "@secondly": 1_000, "@minutely": 60_000, "@hourly": 60_000 };

/**
 * Returns the order of magnitude of the shortest interval between two runs, in milliseconds: one second, one minute
 * (for intervals of up to an hour), or one day. `schedule` is a cron pattern of five to seven fields, or a rule of
 * node-schedule.
 */
export function periodOf(schedule: string | Rule): number {
  const fields = (typeof schedule === "string" ? schedule : patternOf(schedule)).trim().split(/\s+/);
  if (fields.length < 5) return NAMED[fields[0]!.toLowerCase()] ?? DAY_MS;
  const [second, minute, hour = ""] = fields.length === 5 ? ["0", ...fields] : fields;
  if (/\D/.test(second!)) return 1_000;
  const hours = hour.split(",");
  const isHourly = (part: string): boolean =>
    /^(?:[*?]|\d+-\d+)$|\/1$/.test(part) || hours.some((other) => Number(other) === (Number(part) + 1) % 24);
  return /\D/.test(minute!) || hours.some(isHourly) ? 60_000 : DAY_MS;
}

function patternOf({ second = 0, minute, hour }: Rule): string {
  const textOf = (unit: Unit | string): unknown =>
    typeof unit === "object" ? `${unit.start}-${unit.end}/${unit.step}` : unit;
  return `${[second, minute, hour].map((each) => [each ?? "*"].flat().map(textOf).join()).join(" ")} * * *`;
}
