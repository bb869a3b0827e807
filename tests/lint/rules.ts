/** The linter's import rules, derived from the list of layers. Run as a program, it writes them to layers.json. */
import * as fs from "node:fs";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { LAYERS, type Layer, layerOf } from "../../runtime/layers.ts";

export const RULES_FILE: string = path.join(import.meta.dirname, "layers.json");

/** The linter sees imports as written, so each depth of folders below a layer needs patterns of its own. */
const DEPTHS = [0, 1, 2, 3];

type Zone = Pick<Layer, "path" | "imports" | "usesNode">;

const scenarios = layerOf("scenarios")!;
const ZONES: readonly Zone[] = [
  ...LAYERS,
  // Every system builds on it, so it imports none of them.
  { path: "systems/kit", imports: ["sim/host.ts"], usesNode: false },
  ...["scenarios/guests", "scenarios/gateway"].map((path) => ({
    ...scenarios,
    path,
    imports: [...scenarios.imports, "scenarios", "runtime/guests"],
  })),
  {
    ...scenarios,
    path: "scenarios/sql",
    imports: [...scenarios.imports, "scenarios", "runtime/guests", "systems/sql/node/parser.ts"],
  },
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

if (process.argv[1] !== undefined && import.meta.url === pathToFileURL(process.argv[1]).href)
  fs.writeFileSync(RULES_FILE, rulesText());
