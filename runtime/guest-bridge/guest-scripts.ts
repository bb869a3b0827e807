/** The scripts that guests run, for code coverage and debuggers: V8 knows them only by their paths in the guest, and inside a wrapper. */

/** The sources that it names are relative to `file`. */
export type SourceMapText = { readonly text: string; readonly file: string };

export type GuestScript = {
  /** The real path of its source. */
  readonly file: string;
  readonly code: string;
  /** Where `code` begins in the script. */
  readonly offset: number;
  /** Null if `code` is the text of the file. */
  readonly map: () => SourceMapText | null;
};

/** A package that a guest's own code imports. `exports` are those of the latest boot. */
export type ImportedPackage = { readonly name: string; readonly file: string; exports?: unknown };

/** Both are by the path of a file in the guest. */
export const importedPackages: Map<string, ImportedPackage> = new Map();
export const guestScriptsByName: Map<string, GuestScript> = new Map();
/** The paths of the modules outside of packages that guests have loaded. A worker clears it after each run. */
export const ownModules: Set<string> = new Set();

const scripts = new Map<string, GuestScript>();
let mapUrlOf: ((script: GuestScript) => string) | null = null;

/** For a debugger: the scripts that are compiled from now on name these source maps. */
export function linkGuestMaps(urlOf: (script: GuestScript) => string): void {
  mapUrlOf = urlOf;
}

export function hasLinkedMaps(): boolean {
  return mapUrlOf !== null;
}

/** Returns what the script must name as its `sourceMappingURL`, which only the inspector reads. */
export function registerGuestScript(script: GuestScript, name: string): string {
  guestScriptsByName.set(name, script);
  const url = mapUrlOf?.(script) ?? `seedbed-guest:${scripts.size}`;
  scripts.set(url, script);
  return url;
}

export function guestScriptOf(url: string): GuestScript | undefined {
  return scripts.get(url);
}
