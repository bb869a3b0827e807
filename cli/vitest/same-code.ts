/**
 * Detects whether vitest loads a scenario differently from Node, for example through mocks or aliases. Runner processes
 * load it as Node does, so that the command line can replay a failure. A difference fails the test, because it would
 * check code that its author did not intend.
 */
import { isBuiltin } from "node:module";
import * as path from "node:path";
import type { RunLine } from "../../campaign/store/run-line.ts";
import { StoredCampaign } from "../../campaign/store/stored-campaign.ts";
import { run } from "../../run/execute.ts";
import type { Scenario } from "../../run/scenario.ts";
import { packageOf } from "../../runtime/user-code/caller.ts";
import { quoted } from "../../runtime/command/errors.ts";
import { portable } from "../../runtime/sources/sources.ts";
import { ownProgram } from "../../runtime/processes/spawn.ts";
import { toolRoot } from "../../runtime/sources/version.ts";
import type { SimulateOptions } from "./simulate.ts";
import { runNode, type ToolContext } from "./tool.ts";
import { workerState } from "../../runtime/user-code/vitest-worker.ts";
import { isSeed } from "../../campaign/runs/run-name.ts";

const LISTER = ownProgram("loaded-files", import.meta.url, { isBundled: true });
const ADVICE =
  'Runs execute in child processes, which load the scenario without vitest. Use relative imports, "imports" of package.json, or settings of the scenario.';

/**
 * Returns a message that names a module that the scenario's file uses under vitest but not in a runner process, or null
 * if there is none.
 */
export async function otherModule(file: string, context: ToolContext): Promise<string | null> {
  const { modules } = workerState();
  const shown = (id: string): string => (path.isAbsolute(id) ? path.relative(context.cwd, id) : id);
  const imports = importsOf(file);
  const mocked = imports.find((id) => modules.has(`mock:${id}`));
  if (mocked !== undefined) return `${shown(file)} uses ${shown(mocked)}, which vi.mock replaces. ${ADVICE}`;
  const { code, stdout, stderr } = await runNode([...LISTER, file], context);
  if (code !== 0) return `${shown(file)} needs an alias, a global or a plugin of vitest: ${stderr.trim()}\n${ADVICE}`;
  const loaded = new Set((JSON.parse(stdout.slice(stdout.lastIndexOf("\n"))) as string[]).map(unitOf));
  // Skip JSON files, because the debugger's list of loaded files contains only scripts.
  const other = imports.find((id) => !isBuiltin(id) && !isOwn(id) && !id.endsWith(".json") && !loaded.has(unitOf(id)));
  if (other === undefined) return null;
  return `${shown(file)} uses ${shown(other)} only by an alias, a condition or a plugin of vitest. ${ADVICE}`;
}

/**
 * Reruns one seed of the campaign in `folder` in this process, with the code as vitest loaded it. Returns a message if
 * its digest or verdict differs, and otherwise null. Scenarios with guest programs are skipped, because vitest never
 * loads those.
 */
export async function otherDigest(
  scenario: Scenario,
  {
    file,
    folder,
    settings = {},
  }: { readonly file: string; readonly folder: string } & Pick<SimulateOptions, "settings">,
): Promise<string | null> {
  if (importsOf(file).some((id) => isOwn(id) && /\/guests\/index\.[jt]s$/.test(id))) return null;
  const result = firstSeededResult(new StoredCampaign(folder));
  if (result === null) return null;
  const here = await run(scenario, { seed: result.seed, settings });
  if (here.digest === result.digest && here.verdict === result.verdict) return null;
  return `seed ${quoted(result.seed)} runs differently under vitest: a plugin, define, a spy or a setup file changes the code of ${quoted(scenario.name)}. ${ADVICE}`;
}

/**
 * Returns the campaign's first run that its seed alone reproduces. A corpus run, for example, has a stored input
 * instead.
 */
function firstSeededResult(campaign: StoredCampaign): RunLine | null {
  for (const { line } of campaign.results()) if (isSeed(line)) return line;
  return null;
}

/** Returns the file and all its direct and indirect imports under vitest, without following imports inside Seedbed. */
function importsOf(file: string): string[] {
  const { modules } = workerState();
  const found = new Set([portable(file)]);
  for (const id of found) if (!isOwn(id)) for (const next of modules.get(id)?.imports ?? []) found.add(next);
  return [...found];
}

function isOwn(id: string): boolean {
  return id.startsWith(`${portable(toolRoot())}/`);
}

/**
 * Returns the unit by which loaded files are compared: the file, or its whole installed package, which may have
 * different entry points for `import` and `require`.
 */
function unitOf(file: string): string {
  const name = portable(file);
  return packageOf(name) ?? name;
}
