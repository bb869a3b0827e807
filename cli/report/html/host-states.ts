/**
 * Reconstructs each host's state at a given trace record: whether it is running, its latest observations
 * (`host.observe`), and which of its files have unsynced writes that a power loss could discard.
 */

type Observations = Map<string, Map<string, unknown>>;

export type FileState = {
  /** Number of writes to the file since its last sync. */
  readonly unsynced: number;
  /** The time of the file's last sync, or null if the trace has shown none since the file's tracking began. */
  readonly syncedUs: number | null;
};

type Status = "up" | "down" | "paused";

export type HostState = {
  readonly status: Status;
  /** For each observation name, the latest value of each of its fields. */
  readonly observed: ReadonlyMap<string, ReadonlyMap<string, unknown>>;
  /** The sync state of each of the host's files, keyed by path. */
  readonly files: ReadonlyMap<string, FileState>;
};

/** The JSON form of the hosts' states. It uses lists instead of objects, because names can be arbitrary strings. */
type StateText = readonly (readonly [
  host: number,
  observed: readonly (readonly [string, readonly (readonly [string, unknown])[]])[],
  files: readonly (readonly [string, number, number | null])[],
  status: Status,
])[];

const WRITES: ReadonlySet<string> = new Set(["disk.write", "disk.append", "disk.truncate"]);
/** Disk actions after which a file is no longer tracked. The trace does not record the new path of a renamed file. */
const GONE = new Set(["disk.rename", "disk.unlink"]);
/** The status that a host has after a record with each of these actions. */
export const STATUS_AFTER: ReadonlyMap<string, Status> = new Map([
  ["host.boot", "up"],
  ["host.resume", "up"],
  ["host.pause", "paused"],
  ["host.kill", "down"],
  ["host.power-loss", "down"],
]);
const CHANGES = new Set(["host.observe", "host.wipe", "disk.sync", ...STATUS_AFTER.keys(), ...WRITES, ...GONE]);

/** True if a trace record with this action changes the tracked state of its host. */
export function changesState(action: string): boolean {
  return CHANGES.has(action);
}

export class HostStates {
  readonly #observed: Map<number, Observations> = new Map();
  readonly #files: Map<number, Map<string, FileState>> = new Map();
  readonly #status: Map<number, Status> = new Map();

  static fromText(text: string): HostStates {
    const states = new HostStates();
    if (text === "") return states;
    for (const [host, observed, files, status] of JSON.parse(text) as StateText) {
      states.#status.set(host, status);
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
      this.of(host).status,
    ]);
    return JSON.stringify(text);
  }

  /** Applies one trace record to its host's state. `data` is the record's data as JSON text. */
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
    // After a power loss, whatever the disk kept is durable. After a mere kill, unsynced writes remain unsynced.
    if (action === "host.power-loss" || action === "host.wipe") files.clear();
    const status = STATUS_AFTER.get(action);
    if (status !== undefined) this.#status.set(host, status);
    if (status !== undefined || action === "host.wipe") return;
    const { observed: name, $removed = [], $sinceUs: _, ...fields } = JSON.parse(data) as Record<string, unknown>;
    if (action === "host.observe") {
      const known = observed.get(String(name)) ?? new Map<string, unknown>();
      for (const field of $removed as readonly string[]) known.delete(field);
      for (const [field, value] of Object.entries(fields)) known.set(field, value);
      observed.set(String(name), known);
      return;
    }
    const { path, result } = fields;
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
    return {
      status: this.#status.get(host) ?? "up",
      observed: this.#observed.get(host) ?? new Map(),
      files: this.#files.get(host) ?? new Map(),
    };
  }
}
