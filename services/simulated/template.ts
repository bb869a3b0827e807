/**
 * A template is the data of an application's installed servers after its setup, cached on disk. The setup runs once, in
 * a separate simulation, so a run is the same whether it built the template or found it in the cache.
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { runAs } from "../../runtime/guards/guards.ts";
import { writableCacheOf } from "../../runtime/guests/project/cache.ts";
import { createOnce } from "../../servers/kit/image.ts";
import { engineOf } from "../../servers/postgres/engine.ts";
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
  /**
   * How many of the first setup steps the template includes. A step that fails, or changes anything but the installed
   * servers, runs in every run instead, as do all later steps.
   */
  readonly steps: number;
  /** The template's folder, which has a directory for each server. */
  readonly folder: string;
  /** The hashes of the setup steps' code by name, which runs pass to `host.identify`. */
  readonly programs: { readonly [name: string]: string };
};

export type TemplateRequest = {
  readonly hosts: Application["hosts"];
  readonly setup: readonly SetupStep[];
  readonly folder: string;
};

/**
 * The contents of a template's manifest file, which is written last. `files` are the inputs of the setup, and `hash` is
 * their hash.
 */
export type Manifest = Omit<Template, "folder"> & { readonly files: readonly string[]; readonly hash: string };

export const MANIFEST = "template.json";
/** The name of the host that runs the setup steps for a template. No host of an application can have this name. */
export const SETUP_HOST = "the setup";
const FORMAT = 1;
/** A template that no process has opened for this long is removed when another template is built. */
const UNUSED_MS_MAX = 86_400_000;
const BUILD_MS_MAX = 300_000;

/** Caches the templates of this process. As with the code of guest programs, their files are read only once. */
const known = forgettable(new Map<string, Template | undefined>());

/**
 * Returns the template for a setup, and builds it if necessary. Undefined if no step can be part of one. File names
 * must be absolute.
 */
export function templateOf(layout: Layout, setup: readonly SetupStep[]): Template | undefined {
  if (setup.length === 0 || !layout.nodes.some(({ definition }) => isReal(definition))) return undefined;
  const hosts = hostsForSetup(layout);
  const key = JSON.stringify([hosts, setup]);
  const first = layout.programs[0]!.definition as ProgramHost;
  if (!known.has(key)) runAs(null, () => known.set(key, findOrBuild(hosts, setup, first)));
  return known.get(key);
}

/**
 * Returns a hash of these paths: the contents of files, the names in directories, and the absence of any missing path.
 */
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

/**
 * Returns the hosts reduced to what the setup can see. `seedbed try` changes the other fields as it learns about the
 * application, which must not invalidate the template.
 */
function hostsForSetup({ nodes, programs }: Layout): Application["hosts"] {
  const entries = nodes.flatMap(({ group, definition }): [string, Application["hosts"][string]][] => {
    // The responses of outside services do not matter here, since a step that calls one is never part of a template.
    if (isOutside(definition)) return [[group, { server: "http", guesses: true, at: definition.at ?? [] }]];
    if (isServer(definition))
      return [[group, definition.server === "postgres" ? { ...definition, engine: engineOf(definition) } : definition]];
    const { entry, env = {}, files = [], root, at, port } = definition;
    const address = at === undefined ? {} : { at, port: port! }; // validation ensures that a program with `at` has a port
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
  const template = createOnce(home, find, build);
  fs.utimesSync(home, new Date(), new Date());
  return template === null || template.steps === 0 ? undefined : template;
}
