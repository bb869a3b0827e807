/**
 * Formats the stacks of a guest's errors with source-mapped lines, and without Seedbed's own frames. Programs send
 * stacks in responses, so a real path in a stack would make the digest depend on the location of the checkout.
 */
import { SourceMap } from "node:module";
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import type { SourceMapText } from "../../guest-bridge/guest-scripts.ts";
import { current, runAs } from "../../guards/kit.ts";
import type { Internals } from "../internals.ts";
import type { Project } from "../project/project.ts";
import type { Source } from "./source.ts";

/** The project and the loaded modules of one boot. The modules are keyed by guest path. */
export type Frames = { readonly project: Project; readonly sources: Map<string, Source> };

type Parsed = { readonly map: SourceMap; readonly folder: string } | null;
type Format = (global: object, error: object, sites: NodeJS.CallSite[]) => unknown;

/**
 * Matches the files whose frames are hidden: real paths, and Node's dispatch of ticks and timers. Tracing wraps those
 * callbacks, so these frames, and the name that V8 infers for an immediate, would differ between two runs of one seed.
 */
const HIDDEN = /^(?:(?:\w:)?[\\/]|file:|node:internal\/(?:timers|process\/task_queues)$)/;
const INFERRED = /(?<=at Immediate\.)_onImmediate(?= )| \[as _onImmediate\]/g;

const ofBoots = new WeakMap<object, Frames>();
/**
 * The module most recently loaded at each guest path. Used for stacks that are first read outside their boot's events.
 */
const latest = new Map<string, readonly [Project, Source]>();
const maps = new WeakMap<Source, Parsed>();
const packageMaps = new WeakMap<Source, Parsed>();
let isInstalled = false;

/**
 * Enables stack formatting for the current boot, in its first event. Returns a function that registers each loaded
 * module.
 */
export function followStacks(internals: Internals, project: Project): (name: string, source: Source) => void {
  if (!isInstalled) install(internals);
  const sources = new Map<string, Source>();
  ofBoots.set(current()!, { project, sources });
  return (name, source) => {
    sources.set(name, source);
    if (latest.get(name)?.[1] !== source) latest.set(name, [project, source]);
  };
}

/**
 * Returns "file:line" for a stack frame in a package, mapped to the original source if the package has a source map.
 */
export function placeInPackage(name: string, line: number, column: number): string {
  const source = latest.get(name)?.[1];
  if (source !== undefined && !packageMaps.has(source)) packageMaps.set(source, parsed(source.packageMap()));
  const found = source && packageMaps.get(source);
  const entry = found?.map.findEntry(line - 1, column - 1);
  if (entry === undefined || !("originalSource" in entry) || entry.originalSource === undefined)
    return `${name}:${line}`;
  // A bundler may name its sources by URLs, as in webpack://name/./src/a.ts.
  const file = path.resolve(found!.folder, entry.originalSource.replace(/^\w+:\/\/[^/]*\//, ""));
  return `${path.posix.join(name, path.relative(source!.file, file).replaceAll(path.sep, "/"))}:${entry.originalLine + 1}`;
}

/** Removes the column numbers from the stack frames in a text, because readers do not need them. */
export function withoutColumns(text: string): string {
  return text.includes("    at ") ? text.replace(/^(\s+at (?:.* \(?)?\/.*:\d+):\d+(\)?(?: \{)?)$/gm, "$1$2") : text;
}

function install({ internalBinding, requireBuiltin }: Internals): void {
  isInstalled = true;
  const format: Format = runAs(null, () => requireBuiltin("internal/errors"))["prepareStackTraceCallback"];
  const formatForGuests: Format = (global, error, sites) => {
    const boot = ofBoots.get(current() ?? latest);
    const isGuest = (site: NodeJS.CallSite): boolean => latest.has(site.getFileName() ?? "");
    if (boot === undefined && !sites.some(isGuest)) return format(global, error, sites);

    const isShown = (site: NodeJS.CallSite): boolean => isGuest(site) || !HIDDEN.test(site.getFileName() ?? "");
    // Hide the `runInAsyncScope` frames around Seedbed's callbacks. They exist only once some run has used an async
    // context.
    const isOwnScope = (site: NodeJS.CallSite, i: number): boolean =>
      site.getFunctionName() === "runInAsyncScope" && i > 0 && !isShown(sites[i - 1]!);
    const kept = sites.filter((site, i) => isShown(site) && !isOwnScope(site, i));
    const stack = format(global, error, kept);
    if (typeof stack !== "string") return stack;
    const mapped = kept.filter(isGuest).reduce((text, site) => withSourcePlace(text, site, boot), stack);
    return mapped.replaceAll(":\0", ":").replace(INFERRED, (name) => (name.startsWith(" ") ? "" : "<anonymous>"));
  };
  internalBinding("errors")["setPrepareStackTraceCallback"](formatForGuests);
}

function withSourcePlace(stack: string, site: NodeJS.CallSite, boot: Frames | undefined): string {
  const name = site.getFileName()!;
  const line = site.getLineNumber() ?? 1;
  const column = site.getColumnNumber() ?? 1;
  const own = boot?.sources.get(name);
  const [project, source] = own === undefined ? latest.get(name)! : [boot!.project, own];
  const found = mapOf(source);
  const inCode = source.columnAt(line, column);
  const entry = found?.map.findEntry(line - 1, inCode - 1);
  // Frames are replaced from the top down. The NUL, which is removed later, keeps a replaced frame from matching again.
  const movedTo = (shown: string, toLine: number, toColumn: number): string =>
    stack.replace(`${name}:${line}:${column}`, () => `${shown}:\0${toLine}:${source.writtenColumn(toLine, toColumn)}`);
  if (entry === undefined || !("originalSource" in entry) || entry.originalSource === undefined)
    return movedTo(name, line, inCode);
  const { originalSource, originalLine, originalColumn } = entry;
  const file = originalSource.startsWith("file:")
    ? fileURLToPath(originalSource)
    : path.resolve(found!.folder, originalSource);
  const shown = (file === source.file ? name : project.guestPath(file)) ?? name;
  return movedTo(shown, originalLine + 1, originalColumn + 1);
}

function mapOf(source: Source): Parsed {
  if (!maps.has(source)) maps.set(source, parsed(source.map));
  return maps.get(source)!;
}

function parsed(map: SourceMapText | null): Parsed {
  if (map === null) return null;
  const payload = JSON.parse(map.text);
  return { map: new SourceMap(payload), folder: path.resolve(map.file, "..", payload.sourceRoot ?? "") };
}
