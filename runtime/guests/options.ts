/**
 * Validates guest options at run time, because scenarios in plain JavaScript have no compiler to catch a misspelled
 * option.
 */
import { unknownOptionText } from "../../sim/unknown-options.ts";
import { quoted, UsageError } from "../command/errors.ts";
import type { GuestOptions } from "./boot.ts";
import { timeZoneOf } from "./time-zone.ts";

const OPTIONS = [
  "env",
  "argv",
  "stdin",
  "cwd",
  "dns",
  "files",
  "seesProject",
  "root",
  "preload",
  "replace",
  "isBrowser",
  "location",
  "mustRun",
  "isScript",
  "reordersFileCalls",
  "channels",
  "machine",
];
const RANGES = [
  ["cpus", 1, 1024],
  // The minimum exceeds the fixed memory usage that a guest's `process.memoryUsage` reports.
  ["memoryBytes", 64 * 1024 * 1024, Number.MAX_SAFE_INTEGER],
  ["pid", 1, 4_194_304],
] as const;

/** Throws UsageError for an option that is unknown, out of range, or that would be ignored. */
export function requireOptions(options: GuestOptions): void {
  const { machine = {}, env = {}, channels = [], preload = [], root = ".", replace = {}, isBrowser = false } = options;
  requireKnown(options, OPTIONS, "A guest");
  requireKnown(machine, [...RANGES.map(([name]) => name), "hostname"], "A guest's machine");
  for (const [name, min, max] of RANGES) {
    const value = machine[name] ?? min;
    if (!Number.isInteger(value) || value < min || value > max)
      throw new UsageError(`machine.${name} must be an integer from ${min} to ${max}, found ${quoted(value)}.`);
  }
  if (options.mustRun === true && options.isScript === true)
    throw new UsageError("A guest cannot have both mustRun and isScript.");
  for (const [option, names] of Object.entries({ channels, preload }))
    if (!Array.isArray(names) || names.some((name) => typeof name !== "string"))
      throw new UsageError(`${option} must be a list of names, found ${quoted(names)}.`);
  if (typeof root !== "string") throw new UsageError(`root must be the path of a directory, found ${quoted(root)}.`);
  if (typeof isBrowser !== "boolean")
    throw new UsageError(`isBrowser must be true or false, found ${quoted(isBrowser)}.`);
  const { location } = options;
  if (location !== undefined && !(isBrowser && /^https?:\/\//.test(location) && URL.canParse(location)))
    throw new UsageError(`location needs isBrowser and a URL such as "http://n1:8080/", found ${quoted(location)}.`);
  const isTarget = (target: unknown): boolean => target === false || (typeof target === "string" && target !== "");
  if (Object(replace) !== replace || Array.isArray(replace) || !Object.values(replace).every(isTarget))
    throw new UsageError(`replace must map each module to another module or to false, found ${quoted(replace)}.`);
  const { hostname } = machine;
  if (hostname !== undefined && !(typeof hostname === "string" && /^[a-z\d][a-z\d.-]*$/.test(hostname)))
    throw new UsageError(`machine.hostname must be a lower-case name such as "web-1", found ${quoted(hostname)}.`);
  if (timeZoneOf(env["TZ"] ?? "UTC") === null)
    throw new UsageError(`TZ must name a time zone such as "Europe/Paris", found ${quoted(env["TZ"])}.`);
}

export function requireKnown(given: object, known: readonly string[], owner: string): void {
  const unknown = Object.keys(given).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new UsageError(unknownOptionText(owner, unknown, known));
}
