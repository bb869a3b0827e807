/**
 * What is known of each host at some record: what it showed of itself (`host.observe`), and which of its files had
 * writes that a power loss could take.
 */

type Observations = Map<string, Map<string, unknown>>;

export type FileState = {
  /** Writes since its last sync. */
  readonly unsynced: number;
  /** When it was last synced; null: never since the host was first seen. */
  readonly syncedUs: number | null;
};

export type HostState = {
  /** By name of the observation, its fields with their last values. */
  readonly observed: ReadonlyMap<string, ReadonlyMap<string, unknown>>;
  /** By path. */
  readonly files: ReadonlyMap<string, FileState>;
};

/** As JSON: lists of pairs, since names may be anything. */
type StateText = readonly (readonly [
  host: number,
  observed: readonly (readonly [string, readonly (readonly [string, unknown])[]])[],
  files: readonly (readonly [string, number, number | null])[],
])[];

export const WRITES: ReadonlySet<string> = new Set(["disk.write", "disk.append", "disk.truncate"]);
/** Where a renamed file is now, a trace does not say. */
const GONE = new Set(["disk.rename", "disk.unlink"]);
const CHANGES = new Set(["host.observe", "host.boot", "host.power-loss", "disk.sync", ...WRITES, ...GONE]);

/** Whether the record changes what is known of its host. */
export function changesState(action: string): boolean {
  return CHANGES.has(action);
}

export class HostStates {
  readonly #observed: Map<number, Observations> = new Map();
  readonly #files: Map<number, Map<string, FileState>> = new Map();

  static fromText(text: string): HostStates {
    const states = new HostStates();
    if (text === "") return states;
    for (const [host, observed, files] of JSON.parse(text) as StateText) {
      states.#observed.set(host, new Map(observed.map(([name, fields]) => [name, new Map(fields)])));
      states.#files.set(host, new Map(files.map(([path, unsynced, syncedUs]) => [path, { unsynced, syncedUs }])));
    }
    return states;
  }

  toText(): string {
    const text: StateText = [...this.#observed].map(([host, observed]) => [
      host,
      [...observed].map(([name, fields]) => [name, [...fields]] as const),
      [...(this.#files.get(host) ?? [])].map(([path, { unsynced, syncedUs }]) => [path, unsynced, syncedUs] as const),
    ]);
    return JSON.stringify(text);
  }

  /** `data`: the record's, as JSON. */
  add(host: number, action: string, timeUs: number, data: string): void {
    if (!changesState(action)) return;
    let observed = this.#observed.get(host);
    let files = this.#files.get(host);
    if (observed === undefined || files === undefined) {
      observed = new Map();
      files = new Map();
      this.#observed.set(host, observed);
      this.#files.set(host, files);
    }
    if (action === "host.boot") observed.clear();
    // What the disk kept is durable; after a kill unsynced writes still wait.
    if (action === "host.power-loss") files.clear();
    if (action === "host.boot" || action === "host.power-loss") return;
    const { observed: name, path, result, ...fields } = JSON.parse(data) as { readonly [key: string]: unknown };
    if (action === "host.observe") {
      const known = observed.get(String(name)) ?? new Map<string, unknown>();
      for (const [field, value] of Object.entries(fields)) known.set(field, value);
      observed.set(String(name), known);
      return;
    }
    if (result !== "ok") return;
    if (GONE.has(action)) {
      files.delete(String(path));
      return;
    }
    const { unsynced, syncedUs } = files.get(String(path)) ?? { unsynced: 0, syncedUs: null };
    files.set(
      String(path),
      action === "disk.sync" ? { unsynced: 0, syncedUs: timeUs } : { unsynced: unsynced + 1, syncedUs },
    );
  }

  of(host: number): HostState {
    return { observed: this.#observed.get(host) ?? new Map(), files: this.#files.get(host) ?? new Map() };
  }
}
