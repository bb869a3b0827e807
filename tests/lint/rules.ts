/** The linter's import rules, derived from the layers and the declarations of the systems. */
import * as path from "node:path";
import { LAYERS, type Layer, layerOf } from "../../runtime/layers.ts";
import { DECLARATIONS } from "../../systems/declarations.ts";

/** The linter sees imports as written, so each depth of folders below a layer needs patterns of its own. */
const DEPTHS = [0, 1, 2, 3];

type Zone = Pick<Layer, "path" | "imports" | "usesNode">;

/** A folder that may import its own layer, what that layer imports, and `imports`. */
function widened(folder: string, imports: readonly string[]): Zone {
  const layer = layerOf(folder)!;
  return { ...layer, path: folder, imports: [...layer.imports, layer.path, ...imports] };
}

const ZONES: readonly Zone[] = [
  ...LAYERS,
  // Every system builds on it, so it imports none of them.
  { path: "systems/kit", imports: ["sim/host.ts"], usesNode: false },
  ...DECLARATIONS.flatMap(({ name, scenarios }) => (scenarios ? widened(`scenarios/${name}`, scenarios.imports) : [])),
  ...DECLARATIONS.flatMap(({ name, monitorImports }) =>
    monitorImports ? widened(`checkers/${name}`, monitorImports) : [],
  ),
  widened("scenarios/guests", ["runtime/guests", "servers"]),
  // A guest is a program of its own.
  { path: "scenarios/guests/programs", imports: [], usesNode: true },
];

/** The last pattern that matches decides, so wider ones come first. */
function groupOf(zone: Zone, depth: number): string[] {
  const from = path.posix.join(zone.path, ...Array.from({ length: depth }, () => "_"));
  const relative = (target: string): string => path.posix.relative(from, target).replace(/^(?!\.\.)/, "./");
  const isAllowed = (folder: string): boolean => folder === zone.path || zone.imports.includes(folder);
  const enclosing = (folder: string): string => layerOf(path.posix.dirname(folder))?.path ?? ".";
  const isAround = (folder: string): boolean => zone.path.startsWith(`${folder}/`);
  const layers = LAYERS.map((layer) => layer.path).filter(
    (folder) => folder !== zone.path && (isAround(folder) || isAllowed(folder) !== isAllowed(enclosing(folder))),
  );
  const patterns = [
    ...[".", ...layers].map((folder) => `${isAllowed(folder) ? "!" : ""}${relative(folder)}/**`),
    ...zone.imports.filter((name) => name.endsWith(".ts")).map((file) => `!${relative(file)}`),
  ];
  return patterns.sort((a, b) => a.split("/").length - b.split("/").length);
}

function override(zone: Zone, depth: number): object {
  const allowed = zone.imports.length === 0 ? "no other layer" : `only ${zone.imports.join(", ")}`;
  const patterns = [
    ...(zone.usesNode ? [] : [{ group: ["node:*"], message: `${zone.path}/ imports no Node module.` }]),
    { group: groupOf(zone, depth), message: `${zone.path}/ imports ${allowed} (runtime/layers.ts).` },
  ];
  const nested = ZONES.filter((other) => other.path.startsWith(`${zone.path}/`)).map((other) => `!${other.path}/**`);
  return {
    includes: [`${zone.path}/${"*/".repeat(depth)}*`, ...nested, "!**/*.test.ts", "!**/*.fixture.ts"],
    linter: { rules: { style: { noRestrictedImports: { level: "error", options: { patterns } } } } },
  };
}

/** The text of layers.json, one override a line. */
export function rulesText(): string {
  const lines = ZONES.flatMap((zone) => DEPTHS.map((depth) => `  ${JSON.stringify(override(zone, depth))}`));
  return `{ "overrides": [\n${lines.join(",\n")}\n] }\n`;
}
