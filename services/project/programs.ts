/** Determines the programs that `seedbed try` starts, from the project and the command-line flags. */
import * as fs from "node:fs";
import * as path from "node:path";
import { isNodeName } from "../../run/definition/node-names.ts";
import { type Application, hasSharedData, type ProgramHost, REPLICAS_MAX } from "../probe/probe-result.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { integerOf } from "../../runtime/command/values.ts";
import type { Environment } from "./environment.ts";
import type { Launch } from "./launches.ts";
import { type Project, wordsOf } from "./project.ts";
import { declaredReplicas } from "./replicas.ts";

export type ProgramFlags = {
  /** The values of `--replicas`: each is a count for all programs, such as "3", or for one, such as "worker=3". */
  readonly replicas: readonly string[];
  readonly files: readonly string[];
};

const UNSPECIFIC = /^(?:index|main|server|app|start|www)$/;

export function programsOf(
  project: Project,
  { replicas, files }: ProgramFlags,
  environment: Environment,
): { [name: string]: ProgramHost } {
  const { root, launches } = project;
  const given = files.map((file) => path.resolve(file));
  const absent = given.findIndex((file) => !fs.existsSync(file));
  if (absent >= 0) throw new UsageError(`--files: there is no file or directory ${quoted(files[absent])}.`);
  const names: string[] = [];
  for (const { entry } of launches) names.push(nameOf(entry.split(`${path.sep}node_modules`)[0]!, root, names));
  const counts = replicaCounts(replicas, names);
  const programOf = (launch: Launch, count: number): ProgramHost => ({
    ...invocationOf(launch, environment),
    ...(declaredReplicas(project, launch).isPm2 && {
      env: { ...environment.of(launch), NODE_APP_INSTANCE: "$replica" },
    }),
    ...(launch.root === undefined ? {} : { root: launch.root }),
    ...(count === 1 ? {} : { replicas: count }),
    ...(given.length === 0 ? {} : { files: given.map((file) => relative(path.dirname(launch.entry), file)) }),
  });
  return Object.fromEntries(names.map((name, i) => [name, programOf(launches[i]!, counts[i]!)]));
}

/**
 * Applies the replica counts that the project declares, but only if the programs keep their data in a server, because
 * each host has its own disk. `names` are the programs' names, in the order of `project.launches`.
 */
export function withDeclaredReplicas(
  project: Project,
  names: readonly string[],
  hosts: Application["hosts"],
): Application["hosts"] {
  if (!hasSharedData(hosts)) return hosts;
  const counted = names.flatMap((name, i) => {
    const { count } = declaredReplicas(project, project.launches[i]!);
    return count > 1 && Object.hasOwn(hosts, name) ? [[name, { ...hosts[name], replicas: count }]] : [];
  });
  return { ...hosts, ...Object.fromEntries(counted) };
}

/** Returns a launch's entry file, variables, arguments and preloads: the fields that programs and setup steps share. */
export function invocationOf(
  launch: Launch,
  environment: Environment,
): Pick<ProgramHost, "entry" | "env" | "argv" | "preload"> {
  const env = environment.of(launch);
  const argv = environment.arguments(launch.argv, env);
  const { entry } = launch;
  const preload = launch.preload.map((name) => (path.isAbsolute(name) ? relative(path.dirname(entry), name) : name));
  return { entry, env, ...(argv.length === 0 ? {} : { argv }), ...(preload.length === 0 ? {} : { preload }) };
}

/**
 * Returns a host name for a program: "worker" for worker.js or worker/index.js, and "api" for a generic name such as
 * index.js.
 */
function nameOf(entry: string, root: string, taken: readonly string[]): string {
  const parts = path
    .relative(root, entry)
    .replace(/\.\w+$/, "")
    .split(path.sep)
    .map(wordsOf);
  const specific = parts.findLast((part) => !UNSPECIFIC.test(part) && !/^(?:src|lib|dist|bin|service)$/.test(part));
  const isFree = (name: string): boolean => isNodeName(name) && !taken.includes(name);
  return [specific ?? "api", "api"].find(isFree) ?? `program-${taken.length + 1}`;
}

function replicaCounts(flags: readonly string[], names: readonly string[]): number[] {
  const counts = names.map(() => 1);
  for (const flag of flags) {
    const at = flag.indexOf("=");
    const name = at < 0 ? null : flag.slice(0, at);
    const count = integerOf("--replicas", flag.slice(at + 1), 1);
    if (count > REPLICAS_MAX) throw new UsageError(`--replicas: at most ${REPLICAS_MAX}, found ${count}.`);
    if (name === null) counts.fill(count);
    else if (names.includes(name)) counts[names.indexOf(name)] = count;
    else throw new UsageError(`--replicas: there is no program ${quoted(name)} (programs are ${names.join(", ")}).`);
  }
  return counts;
}

export function relative(folder: string, file: string): string {
  const text = path.relative(folder, file).split(path.sep).join("/");
  return text === ".." || text.startsWith("../") ? text : `./${text}`;
}
