/**
 * The layers of the repository, from the bottom up. The import rules, the source hashes in repros, patched
 * builds and the test projects follow this list. A system's layers and entry points come from its declaration. After a
 * change, run `npm run layers`.
 */
import { posix } from "node:path";
import { DECLARATIONS } from "../../systems/declarations.ts";

export type Layer = {
  /** A key of the source hashes in stored repros: it never changes. */
  readonly name: string;
  /** Its folder. A layer nested in another one's folder is not part of that layer. */
  readonly path: string;
  /** What its files may import besides their own layer: paths of layers, or globs of single files. */
  readonly imports: readonly string[];
  /** False: it is pure, or part of the simulated world, and imports no `node:` module. */
  readonly usesNode: boolean;
  /** Its code can change a run: it is hashed into every repro and copied into patched builds. */
  readonly changesRuns: boolean;
  /** It only passes on the calls of a scenario, so the place of an error is looked for outside of it. */
  readonly carries: boolean;
};

type Traits = Pick<Layer, "usesNode" | "changesRuns" | "carries">;

const SIMULATOR: Traits = { usesNode: false, changesRuns: true, carries: true };
const CONTENT: Traits = { usesNode: false, changesRuns: true, carries: false };
const DRIVER: Traits = { usesNode: true, changesRuns: true, carries: true };
const SHIPPED: Traits = { usesNode: true, changesRuns: true, carries: false };
const TOOL: Traits = { usesNode: true, changesRuns: false, carries: true };

/** Runs and campaigns know no server and no service. They reach those through run/service.ts. */
const RUN_IMPORTS = ["sim", "nemesis", "checkers", "tla", "runtime"];
const CAMPAIGN_IMPORTS = [...RUN_IMPORTS, "systems", "run", "scenarios"];
const GUEST_IMPORTS = [...RUN_IMPORTS, "servers", "run", "runtime/guests"];
const REPORT_IMPORTS = [...CAMPAIGN_IMPORTS, "servers", "campaign", "explain", "tla/runner", "campaign/bugs"];
const TESTING_IMPORTS = ["nemesis", "checkers", "run", "runtime"];

/** What every system's node/ folder may import. A server therefore loads nothing of the simulator. */
const NODE_IMPORTS = [
  "sim/host.ts",
  "systems",
  "runtime/real",
  "runtime/command/*.ts",
  "runtime/files/text-file.ts",
  "runtime/packages/packages.ts",
  "runtime/text/duration.ts",
  "runtime/text/printable.ts",
];

/** The part of a system that needs Node or a package. It runs the system on the production host. */
function nodeLayerOf(system: string, imports: readonly string[] = []): Layer {
  return { name: `${system}-node`, path: `systems/${system}/node`, imports: [...NODE_IMPORTS, ...imports], ...SHIPPED };
}

const NODE_LAYERS: readonly Layer[] = [
  nodeLayerOf("kit"),
  ...DECLARATIONS.flatMap(({ name, node }) =>
    node === undefined ? [] : nodeLayerOf(name, ["systems/kit/node", ...(node.imports ?? [])]),
  ),
];

export const LAYERS: readonly Layer[] = [
  { name: "sim", path: "sim", imports: [], ...SIMULATOR },
  { name: "checkers", path: "checkers", imports: ["sim/plain-data.ts"], ...CONTENT },
  // From the record files they import only types: what systems observe and monitors check.
  {
    name: "systems",
    path: "systems",
    imports: ["sim/host.ts", "sim/library-behaviours.ts", "checkers/*/record.ts"],
    ...CONTENT,
  },
  { name: "nemesis", path: "nemesis", imports: ["sim"], ...SIMULATOR },
  { name: "tla", path: "tla", imports: [], ...CONTENT },
  { name: "runtime", path: "runtime", imports: ["sim", "systems/declarations.ts", "nemesis/issue.ts"], ...DRIVER },
  // It, "pglite" and "fauxqs" are guest programs that emulate a server.
  { name: "emulators", path: "servers/redis/emulator", imports: [], ...SHIPPED },
  // The production host. Guests run it in simulation.
  { name: "real", path: "runtime/real", imports: ["sim/host.ts", "sim/arguments.ts", "systems/kit/*.ts"], ...SHIPPED },
  ...NODE_LAYERS,
  {
    name: "level",
    path: "systems/storage/level",
    imports: ["systems", "systems/lsm/node", "systems/blink/node", "runtime/packages/packages.ts"],
    ...TOOL,
  },
  {
    name: "guests",
    path: "runtime/guests",
    imports: ["sim", "systems/declarations.ts", "systems/kit/frame.ts", "runtime"],
    ...DRIVER,
  },
  {
    name: "servers",
    path: "servers",
    imports: [
      "sim",
      "checkers",
      "runtime",
      "runtime/guests",
      "servers/redis/emulator/client.ts",
      "systems/etcd/messages.ts",
      "systems/etcd/wire.ts",
      "systems/kit/decode-error.ts",
      "systems/kit/journal.ts",
    ],
    ...DRIVER,
  },
  { name: "pglite", path: "servers/postgres/emulator", imports: ["servers/postgres/wire.ts"], ...SHIPPED },
  { name: "fauxqs", path: "servers/aws/emulator", imports: [], ...SHIPPED },
  // A run loads these two files only to name requests, and for the `fetch` of a script.
  {
    name: "run",
    path: "run",
    imports: [...RUN_IMPORTS, "servers/traffic.ts", "runtime/guests/fetch/client.ts"],
    ...DRIVER,
  },
  { name: "services", path: "services", imports: [...GUEST_IMPORTS, "runtime/real"], ...DRIVER },
  { name: "workloads", path: "workloads", imports: GUEST_IMPORTS, ...DRIVER },
  // They read a user's project and its requests for `try` and `record`.
  { name: "project", path: "services/project", imports: ["runtime", "servers", "run", "services"], ...TOOL },
  {
    name: "importers",
    path: "services/importers",
    imports: ["checkers", "runtime", "servers", "services", "services/project"],
    ...TOOL,
  },
  {
    name: "scenarios",
    path: "scenarios",
    imports: ["sim", "systems", "nemesis", "checkers", "tla", "run"],
    ...CONTENT,
  },
  { name: "campaign", path: "campaign", imports: CAMPAIGN_IMPORTS, ...DRIVER },
  { name: "tla-runner", path: "tla/runner", imports: ["tla", "runtime"], ...TOOL },
  { name: "bugs", path: "campaign/bugs", imports: [...CAMPAIGN_IMPORTS, "campaign"], ...TOOL, carries: false },
  { name: "explain", path: "explain", imports: [...RUN_IMPORTS, "run", "servers", "campaign"], ...TOOL },
  { name: "report", path: "cli/report", imports: REPORT_IMPORTS, ...TOOL },
  // The process in which `crash-check` runs its scripts.
  { name: "crash", path: "cli/crash", imports: ["sim", "runtime", "runtime/guests", "run"], ...TOOL },
  // Runs against real servers, and the built-in targets of `seedbed live`.
  { name: "live", path: "run/live", imports: [...RUN_IMPORTS, "run", "runtime/real"], ...TOOL },
  {
    name: "targets",
    path: "cli/targets",
    imports: [...CAMPAIGN_IMPORTS, "servers", "run/live", "runtime/real", "systems/etcd/node"],
    ...TOOL,
  },
  {
    name: "cli",
    path: "cli",
    imports: [
      ...REPORT_IMPORTS,
      "cli/report",
      "cli/targets",
      "run/live",
      "systems/*/node/command.ts",
      "runtime/real/errors.ts",
      "services",
      "services/project",
      "services/importers",
      "cli/crash/messages.ts",
      "workloads/maelstrom/*.ts",
    ],
    ...TOOL,
  },
  // It starts the command line as a child process, and reads what that has stored.
  {
    name: "vitest",
    path: "cli/vitest",
    imports: [
      ...TESTING_IMPORTS,
      "campaign/store/stored-*.ts",
      "campaign/store/run-line.ts",
      "campaign/runs/run-name.ts",
      "campaign/failures/control-findings.ts",
      "cli/report/corpus.ts",
      "cli/report/kinds.ts",
      "cli/report/untested.ts",
    ],
    ...TOOL,
  },
  { name: "fast-check", path: "run/fast-check", imports: TESTING_IMPORTS, ...TOOL },
];

/** The top-level folders that hold layers. */
export const SOURCE_FOLDERS: readonly string[] = LAYERS.map(({ path }) => path).filter((path) => !path.includes("/"));

/** The layer of a file or folder, given relative to the root with slashes; undefined for one outside all layers. */
export function layerOf(file: string): Layer | undefined {
  const around = LAYERS.filter(({ path }) => `${file}/`.startsWith(`${path}/`));
  return around.sort((a, b) => b.path.length - a.path.length)[0];
}

/** The layer whose runs a file or folder can change. Tests, their support and the bug catalogue change none. */
export function runLayerOf(file: string): Layer | undefined {
  const layer = layerOf(file);
  const isExcluded = /\.(test|fixture)\.[jt]s$|\/(fixtures|node_modules)(\/|$)|^scenarios\/([^/]+\/)?bugs\b/.test(file);
  return layer?.changesRuns === true && !isExcluded ? layer : undefined;
}

/** What users import, and the folder whose index.ts it is. */
export const ENTRY_POINTS: { readonly [specifier: string]: string } = {
  seedbed: ".",
  "seedbed/sim": "sim",
  "seedbed/runtime": "runtime",
  "seedbed/nemesis": "nemesis",
  "seedbed/checkers": "checkers",
  "seedbed/host": "runtime/real",
  "seedbed/tla": "tla",
  "seedbed/guests": "servers",
  "seedbed/services": "services",
  "seedbed/workloads": "workloads",
  "seedbed/maelstrom": "workloads/maelstrom",
  "seedbed/live": "run/live",
  "seedbed/histogram": "runtime/histogram",
  "seedbed/vitest": "cli/vitest",
  "seedbed/fast-check": "run/fast-check",
  ...Object.fromEntries(
    DECLARATIONS.flatMap(({ name, entryPoints = {} }) =>
      Object.entries(entryPoints).map(([specifier, folder]) => [specifier, posix.join("systems", name, folder)]),
    ),
  ),
};
