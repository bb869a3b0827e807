/**
 * Provides the files of a project as its commands see them, through overlays or a copy. No change reaches the
 * originals.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { ancestorsOf } from "../../runtime/files/paths.ts";
import type { Variables } from "../../servers/kind.ts";
import type { Launch } from "./definition.ts";
import { bound, canOverlay, type Mount, readOnly, requireIsolation, socketsIn, withSystem } from "./isolation.ts";
import { copy, scratchFolder } from "./scratch.ts";
import { isTooWide, isWithin, outermost, visibleTo } from "./visible.ts";
import { demandUnix } from "../../runtime/files/platform.ts";

export type Workspace = {
  readonly cwd: string;
  readonly variables: Variables;
  /**
   * True if all sandboxes share one copy of the project. With overlays it is false, and each sandbox begins with the
   * files that the `prepare` commands left.
   */
  readonly isCopy: boolean;
  /**
   * Returns the mounts for a new sandbox, or null without isolation. `isPreparing` keeps the changes for later
   * sandboxes.
   */
  mountsFor(isPreparing: boolean): Mount[] | null;
};

/**
 * Creates the workspace of a project. Throws UsageError, before any command runs, if its folders are unusable or cannot
 * be isolated.
 */
export async function workspaceOf(launch: Launch, isIsolated: boolean): Promise<Workspace> {
  demandUnix("A test of real processes");
  const { root, files = [] } = launch;
  for (const each of [root, ...files]) {
    if (!fs.existsSync(each)) throw new UsageError(`There is no file or folder ${each}.`);
    if (isTooWide(fs.realpathSync(each)))
      throw new UsageError(`${each} holds a home, temporary or system folder. Use a folder that has only the project.`);
  }
  if (!isIsolated) return unisolated(root);
  requireIsolation();
  const wanted = visibleTo(launch);
  const visible = withSystem(wanted);
  const overlaid = visible.filter(canOverlay);
  const fixed = visible.filter((each) => !overlaid.includes(each));
  // The enclosing repository may contain other mounts, which prevent an overlay. The project's own folder may still
  // allow one.
  if (fixed.some((each) => each !== root && isWithin(root, each)) && canOverlay(root)) overlaid.push(root);
  const isCopy = !overlaid.some((each) => isWithin(root, each));
  const empty = ["/tmp", os.homedir()].filter((each) => each !== "/");
  const layers = [...overlaid, ...(isCopy ? [] : empty)].map((at) => ({
    at,
    lower: empty.includes(at) ? scratchFolder() : at,
    upper: scratchFolder(),
  }));
  const copies = isCopy ? empty.map((at) => bound("--bind", scratchFolder(), at)) : [];
  for (const at of isCopy ? [root, ...files].filter((each) => fs.statSync(each).isDirectory()) : [])
    copies.push(bound("--bind", await copied(at, scratchFolder()), at));
  // Search only the wanted folders for sockets. They may lie inside a system folder, which is too large to search.
  const sockets = socketsIn(outermost(wanted).filter((each) => fixed.some((folder) => isWithin(each, folder))));
  const mountsFor = (isPreparing: boolean): Mount[] => [
    ...fixed.flatMap((each) => readOnly(each, sockets)),
    ...layers.map(({ at, lower, upper }) => {
      const top = isPreparing ? ["--overlay", upper, scratchFolder()] : ["--overlay-src", upper, "--tmp-overlay"];
      return { at, args: ["--overlay-src", lower, ...top, at] };
    }),
    ...copies,
  ];
  return { cwd: root, variables: { HOME: os.homedir(), USER: "seedbed" }, isCopy, mountsFor };
}

async function unisolated(root: string): Promise<Workspace> {
  const parent = scratchFolder();
  const cwd = await copied(root, path.join(parent, path.basename(root)));
  // Remove the .env files from the copy, since they may name a real database.
  for (const name of fs.readdirSync(cwd))
    if (/^\.env(?:\.|$)/.test(name) && !fs.lstatSync(path.join(cwd, name)).isDirectory())
      fs.rmSync(path.join(cwd, name));
  const packages = ancestorsOf(path.dirname(root)).find((folder) => fs.existsSync(path.join(folder, "node_modules")));
  if (packages !== undefined) fs.symlinkSync(path.join(packages, "node_modules"), path.join(parent, "node_modules"));
  return { cwd, variables: { HOME: scratchFolder(), TMPDIR: scratchFolder() }, isCopy: true, mountsFor: () => null };
}

async function copied(from: string, to: string): Promise<string> {
  await copy(from, to).catch(({ message, stderr = message }: { message: string; stderr?: string }) => {
    throw new UsageError(`${from} cannot be copied: ${stderr.split("\n")[0]}`);
  });
  return to;
}
