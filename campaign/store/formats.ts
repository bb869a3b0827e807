/**
 * The versions of the stored formats (docs/reference/store.md). A document or line states its version in the field
 * `format`.
 */
import type { z } from "zod";
import { UsageError } from "../../runtime/command/errors.ts";
import { demandDocument } from "../../runtime/files/json-document.ts";

/** The version in which each stored format is written, which is also the newest version that can be read. */
export const FORMAT_VERSIONS = {
  config: 1,
  results: 1,
  report: 1,
  repro: 1,
  kept: 1,
  verdict: 1,
  trace: 1,
  mutation: 1,
  baseline: 1,
} as const;

export type StoredFormat = keyof typeof FORMAT_VERSIONS;

/** Throws UsageError if `value` states a version that cannot be read. A value that states none has version 1. */
export function demandVersion(name: StoredFormat, value: unknown, where: string): void {
  const version = (value as { readonly format?: unknown } | null)?.format;
  const newest = FORMAT_VERSIONS[name];
  if (version === undefined) return;
  if (typeof version !== "number" || !Number.isInteger(version) || version < 1)
    throw new UsageError(
      `${where}: format: expected a version number, found ${JSON.stringify(version).slice(0, 80)} (docs/reference/store.md).`,
    );
  if (version > newest)
    throw new UsageError(
      `${where}: format: expected ${newest}, found ${version}. A newer Seedbed wrote this file; upgrade to read version ${version}.`,
    );
}

/**
 * Validates a stored document, or throws UsageError. The version is checked first, because a newer version may have
 * different fields.
 */
export function demandStored(name: StoredFormat, schema: z.ZodType, value: unknown, where: string): void {
  demandVersion(name, value, where);
  demandDocument(schema, value, where, "Expected a file written by a campaign (docs/reference/store.md).");
}
