/** Which imports each folder may have. The rules derive from the layers and the declarations of the systems. */
import * as path from "node:path";
import { LAYERS, type Layer, layerOf } from "../../runtime/sources/layers.ts";
import { DECLARATIONS } from "../../systems/declarations.ts";

type Zone = Pick<Layer, "path" | "imports" | "usesNode">;

/** A folder that may import its own layer, what that layer imports, and `imports`. */
function widened(folder: string, imports: readonly string[]): Zone {
  const layer = layerOf(folder)!;
  return { ...layer, path: folder, imports: [...layer.imports, layer.path, ...imports] };
}

/** The innermost come first, because the first zone around a file has its rules. */
const ZONES: readonly Zone[] = [
  ...LAYERS,
  // Every system builds on it, so it imports none of them.
  { path: "systems/kit", imports: ["sim/host.ts", "sim/copies.ts", "sim/unknown-options.ts"], usesNode: false },
  ...DECLARATIONS.flatMap(({ name, scenarios }) => (scenarios ? widened(`scenarios/${name}`, scenarios.imports) : [])),
  ...DECLARATIONS.flatMap(({ name, monitorImports }) =>
    monitorImports ? widened(`checkers/${name}`, monitorImports) : [],
  ),
  widened("scenarios/guests", ["runtime/guests", "servers"]),
  // A guest is a program of its own.
  { path: "scenarios/guests/programs", imports: [], usesNode: true },
].sort((a, b) => b.path.length - a.path.length);

/** The core of a run reaches these extensions only through its hooks, so that it can be read without them. */
const HIDDEN_EXTENSIONS = ["run/guests/"];

/** Why `file`, given relative to the root, may not import `specifier`. Returns null if it may. */
export function importProblem(file: string, specifier: string): string | null {
  const zone = ZONES.find((each) => file.startsWith(`${each.path}/`));
  if (zone === undefined || /\.(test|fixture)\.ts$/.test(file)) return null;
  if (specifier.startsWith("node:")) return zone.usesNode ? null : `${zone.path}/ imports no Node module`;
  if (!specifier.startsWith(".")) return null;
  const target = path.posix.join(file, "..", specifier);
  const extension = hiddenExtension(file, target);
  if (extension !== undefined) return `run/ reaches ${extension} only through the hooks of run/extension.ts`;
  if (file.startsWith("scenarios/raft/") && target.startsWith("scenarios/kv/"))
    return "scenarios/kv/ builds on scenarios/raft/, and not the other way round";
  if (mayImport(zone, target)) return null;
  const allowed = zone.imports.length === 0 ? "no other layer" : `only ${zone.imports.join(", ")}`;
  return `${zone.path}/ imports ${allowed} (runtime/sources/layers.ts)`;
}

function hiddenExtension(file: string, target: string): string | undefined {
  if (!file.startsWith("run/") || file === "run/extensions.ts") return undefined;
  return HIDDEN_EXTENSIONS.find((folder) => target.startsWith(folder) && !file.startsWith(folder));
}

function mayImport(zone: Zone, target: string): boolean {
  const layer = layerOf(target);
  if (target.startsWith(`${zone.path}/`) && layer === layerOf(zone.path)) return true;
  const matches = (glob: string): boolean =>
    new RegExp(`^${glob.replaceAll(".", "\\.").replaceAll("*", "[^/]*")}$`).test(target);
  return zone.imports.some((name) => (name.endsWith(".ts") ? matches(name) : name === layer?.path));
}
