/**
 * Templates: the data of an application's real servers after its setup. The setup runs once, in a
 * simulation of its own, so a run is the same whether it made the template or found it.
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { runAs } from "../../runtime/guards/guards.ts";
import { writableCacheOf } from "../../runtime/guests/project/cache.ts";
import { madeOnce } from "../../servers/kit/image.ts";
import { ownProgram } from "../../runtime/processes/spawn.ts";
import { toolVersion } from "../../runtime/sources/version.ts";
import {
  type Application,
  isOutside,
  isServer,
  type ProgramHost,
  type SetupStep,
  isReal,
  realServerOf,
} from "../definition.ts";
import type { Layout } from "../layout.ts";
import { forgettable } from "../../runtime/user-code/reload.ts";
import { noteRead } from "../../runtime/loader/read-files.mjs";

export type Template = {
  /** How many of the first steps it holds. A step that fails or changes anything else runs in every run, as do later ones. */
  readonly steps: number;
  /** Has a directory for each server. */
  readonly folder: string;
  /** The hashes of the steps, as `host.identify` takes them. */
  readonly programs: { readonly [name: string]: string };
};

export type TemplateRequest = {
  readonly hosts: Application["hosts"];
  readonly setup: readonly SetupStep[];
  readonly folder: string;
};

/** The file MANIFEST, which is written last. `hash` is that of `files`. */
export type Manifest = Omit<Template, "folder"> & { readonly files: readonly string[]; readonly hash: string };

export const MANIFEST = "template.json";
/** Runs the steps. No host of an application can have this name. */
export const SETUP_HOST = "the setup";
const FORMAT = 1;
/** A template that no process has opened for this long is removed when another is made. */
const UNUSED_MS_MAX = 86_400_000;
const BUILD_MS_MAX = 300_000;

/** As with the code of guests, the files are read once for the process. */
const known = forgettable(new Map<string, Template | undefined>());

/** Undefined if no step belongs in one. File names are absolute. */
export function templateOf(layout: Layout, setup: readonly SetupStep[]): Template | undefined {
  if (setup.length === 0 || !layout.nodes.some(({ definition }) => isReal(definition))) return undefined;
  const hosts = hostsForSetup(layout);
  const key = JSON.stringify([hosts, setup]);
  const first = layout.programs[0]!.definition as ProgramHost;
  if (!known.has(key)) runAs(null, () => known.set(key, findOrBuild(hosts, setup, first)));
  return known.get(key);
}

/** Of the contents of files, the names in directories, and the absence of the rest. */
export function hashOfPaths(files: readonly string[]): string {
  const hash = createHash("sha256");
  for (const file of files) {
    noteRead(file);
    const status = fs.existsSync(file) ? fs.statSync(file) : undefined;
    const contents = status?.isDirectory()
      ? fs.readdirSync(file).sort().join("/")
      : status?.isFile()
        ? fs.readFileSync(file)
        : "";
    hash.update(`${status?.isFile()} ${contents.length}\0`).update(contents);
  }
  return hash.digest("hex");
}

/** Without what the setup cannot see, which `try` learns bit by bit. */
function hostsForSetup({ nodes, programs }: Layout): Application["hosts"] {
  const entries = nodes.flatMap(({ group, definition }): [string, Application["hosts"][string]][] => {
    // A step that calls an outside service belongs in no template, whatever the response.
    if (isOutside(definition)) return [[group, { server: "http", guesses: true, at: definition.at ?? [] }]];
    if (isServer(definition)) return [[group, definition]];
    const { entry, env = {}, files = [], root, at, port } = definition;
    const address = at === undefined ? {} : { at, port: port! }; // `at` needs a port
    if (group !== programs[0]!.group) return at === undefined ? [] : [[group, { entry, ...address }]];
    return [[SETUP_HOST, { entry, env, files, ...(root === undefined ? {} : { root }), ...address }]];
  });
  return Object.fromEntries(entries);
}

function findOrBuild(
  hosts: Application["hosts"],
  setup: readonly SetupStep[],
  { entry }: ProgramHost,
): Template | undefined {
  const images = Object.values(hosts).flatMap((host) => realServerOf(host)?.imageName() ?? []);
  const key = JSON.stringify([FORMAT, toolVersion(), process.version, ...images, hosts, setup]);
  const all = path.join(writableCacheOf(path.dirname(entry)), "templates");
  const home = path.join(all, createHash("sha256").update(key).digest("hex").slice(0, 16));
  const folder = path.join(home, "data");
  const find = (): Template | null => {
    const file = path.join(folder, MANIFEST);
    if (!fs.existsSync(file)) return null;
    const { steps, programs, files, hash } = JSON.parse(fs.readFileSync(file, "utf8")) as Manifest;
    return hashOfPaths(files) === hash ? { steps, programs, folder } : null;
  };
  const build = (scratch: string): void => {
    for (const other of fs.readdirSync(all).map((name) => path.join(all, name))) {
      const usedMs = fs.statSync(other, { throwIfNoEntry: false })?.mtimeMs ?? 0;
      if (Date.now() - usedMs > UNUSED_MS_MAX) fs.rmSync(other, { recursive: true, force: true });
    }
    const input = JSON.stringify({ hosts, setup, folder: scratch } satisfies TemplateRequest);
    const options = { input, timeout: BUILD_MS_MAX, killSignal: "SIGKILL", encoding: "utf8" } as const;
    const { status, stderr } = spawnSync(process.execPath, ownProgram("template-main", import.meta.url), options);
    if (status !== 0)
      throw new Error(`Running the setup for a template failed with exit code ${status}: ${stderr.slice(-1000)}`);
    if (fs.existsSync(path.join(scratch, MANIFEST))) fs.renameSync(scratch, folder);
  };
  const template = madeOnce(home, find, build);
  fs.utimesSync(home, new Date(), new Date());
  return template === null || template.steps === 0 ? undefined : template;
}
