/**
 * Finds a project's recordings and OpenAPI documents of external HTTP services, and describes how `seedbed try`
 * responds to calls to them.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { ProbeResult, ProbeRequest } from "../../services/probe/probe-result.ts";
import { documentsIn } from "../../services/openapi-file.ts";
import { OUTSIDE_FOLDER } from "../../services/project/project-files.ts";

const SOURCES = {
  handler: "from the handler",
  recorded: "recorded response",
  openapi: "response from OpenAPI",
  guess: "guessed response",
};
const CALLS_SHOWN = 20;

export function outsideFilesOf(root: string): NonNullable<ProbeRequest["outside"]> {
  const names = fs.readdirSync(root).sort();
  const recorded = names.find((name) => name.endsWith(".outside.json"));
  const folder = path.join(root, OUTSIDE_FOLDER);
  const files = fs.statSync(folder, { throwIfNoEntry: false })?.isDirectory() ? fs.readdirSync(folder).sort() : [];
  const openapi = files
    .map((name) => path.join(folder, name))
    .filter((file) => /\.(?:json|ya?ml)$/i.test(file) && documentsIn(file).length > 0);
  return { ...(recorded && { recorded: path.join(root, recorded) }), ...(openapi.length > 0 && { openapi }) };
}

export function outsideLines(name: string, outside: ProbeResult["outside"] = {}): readonly string[] {
  const calls = Object.entries(outside).slice(0, CALLS_SHOWN);
  const more = Object.keys(outside).length - calls.length;
  const width = Math.max(...calls.map(([call]) => call.length));
  return [
    `${name}: answers for all outside HTTP services; no call reaches a real host`,
    ...calls.map(([call, source]) => `  ${call.padEnd(width)}  ${SOURCES[source]}`),
    ...(more === 0 ? [] : [`  and ${more} more`]),
    ...(Object.values(outside).includes("guess")
      ? ["  A guess repeats the request's fields, with an id. seedbed record captures real responses."]
      : []),
  ];
}

/** Returns advice to replace the guessed responses of external HTTP services, or null if no response was guessed. */
export function guessAdvice({ outside = {} }: ProbeResult): string | null {
  const guessed = Object.keys(outside).filter((call) => outside[call] === "guess");
  if (guessed.length === 0) return null;
  return `replace the guessed response to ${guessed.slice(0, 3).join(", ")} by a real one (docs/servers/outside.md)`;
}
