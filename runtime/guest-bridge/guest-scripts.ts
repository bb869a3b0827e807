/**
 * Registry of the scripts that guests run, for code coverage and debuggers. V8 knows such a script only by its path in
 * the guest, and sees its code inside a wrapper.
 */

/** The JSON text of a source map. The paths of its sources are relative to `file`. */
export type SourceMapText = { readonly text: string; readonly file: string };

export type GuestScript = {
  /** The path of the script's source file on the real machine. */
  readonly file: string;
  readonly code: string;
  /** The offset of `code` within the wrapped script that V8 compiles. */
  readonly offset: number;
  /** Returns the script's source map, or null if `code` is the unchanged text of the file. */
  readonly map: () => SourceMapText | null;
};

/** A package that a guest's own code imports. `exports` are those of the latest boot. */
export type ImportedPackage = { readonly name: string; readonly file: string; exports?: unknown };

/**
 * The packages that guests' own code imports. This map and `guestScriptsByName` are keyed by a file's path in the
 * guest.
 */
export const importedPackages: Map<string, ImportedPackage> = new Map();
export const guestScriptsByName: Map<string, GuestScript> = new Map();
/** The paths of the modules outside of packages that guests have loaded. A worker clears it after each run. */
export const ownModules: Set<string> = new Set();

const scripts = new Map<string, GuestScript>();
let mapUrlOf: ((script: GuestScript) => string) | null = null;

/** Makes guest scripts that are compiled from now on link to the source map at `urlOf(script)`, for a debugger. */
export function linkGuestMaps(urlOf: (script: GuestScript) => string): void {
  mapUrlOf = urlOf;
}

export function hasLinkedMaps(): boolean {
  return mapUrlOf !== null;
}

/** Registers a script, and returns the URL to put in its `sourceMappingURL` comment, which only the inspector reads. */
export function registerGuestScript(script: GuestScript, name: string): string {
  guestScriptsByName.set(name, script);
  const url = mapUrlOf?.(script) ?? `seedbed-guest:${scripts.size}`;
  scripts.set(url, script);
  return url;
}

export function guestScriptOf(url: string): GuestScript | undefined {
  return scripts.get(url);
}
