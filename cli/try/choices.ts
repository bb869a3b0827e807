/**
 * Describes the entry files and environment variables that `seedbed try` chose, and how to change them. It is printed
 * when the application does not start properly.
 */
import * as path from "node:path";
import { escapeControls } from "../../runtime/text/printable.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import type { ProbeResult } from "../../services/probe/probe-result.ts";
import { envFilesBelow } from "../../services/project/env-file.ts";
import type { Environment } from "../../services/project/environment.ts";
import { listenersIn, type Project } from "../../services/project/project.ts";
import { hasPort } from "./found.ts";

const NAMES_MAX = 12;
const FILES_MAX = 3;
/** Matches the names of environment variables that select a configuration. Only their values are printed. */
const STAGE = /^(?:NODE_ENV|APP_ENV|STAGE|ENV|ENVIRONMENT)$/;

export function choiceLines(project: Project, environment: Environment, looked: ProbeResult): string[] {
  const { root, launches, origin } = project;
  const shown = (file: string): string => shellPath(path.relative(".", file));
  const listed = (all: readonly string[], max: number): string =>
    all.slice(0, max).join(", ") + (all.length > max ? ` and ${all.length - max} more` : "");
  const env = { NODE_ENV: "production", ...environment.of(launches[0]!) };
  const origins = new Map<string, string[]>();
  for (const [name, value] of Object.entries(env)) {
    const from = environment.originOf(name, launches[0]!);
    origins.set(from, [...(origins.get(from) ?? []), STAGE.test(name) ? `${name}=${value}` : name]);
  }
  const namesOf = (address: string): string => {
    const [host, port] = address.split(":") as [string, string];
    const isNaming = (value: string): boolean =>
      value.split(/[^\w.-]+/).some((word) => word === port || (word === host && host !== "localhost"));
    const names = Object.entries(env).flatMap(([name, value]) => (isNaming(value) ? name : []));
    return names.length === 0 ? "no variable names it" : `it is in ${listed(names, NAMES_MAX)}`;
  };
  const others = hasPort(looked)
    ? []
    : listenersIn(root).filter(({ entry }) => launches.every((each) => each.entry !== entry));
  const unread = envFilesBelow(root).filter((file) => !environment.files.has(file));
  return [
    ...(looked.misdirected ?? []).map(
      (address) =>
        `A program connected to its own HTTP port, ${address}, as if that were a server; ${namesOf(address)}.`,
    ),
    ...looked.missing.map(({ address }) => `Nothing serves ${address}; ${namesOf(address)}.`),
    `try started ${launches.map(({ entry }) => shown(entry)).join(", ")} (${origin}), with`,
    ...[...origins].map(([from, names]) => `  ${listed(names, NAMES_MAX)} (${from})`),
    "To set a variable: --env NAME=value. To start another file: seedbed try FILE",
    ...others
      .slice(0, FILES_MAX)
      .map(({ entry, script }) => `  ${shown(entry)} opens a port, and the script "${script}" names it`),
    ...(unread.length === 0 ? [] : [`Not read: ${listed(unread.map(shown), FILES_MAX)}. To use one, copy it to .env.`]),
  ].map((line) => escapeControls(line));
}
