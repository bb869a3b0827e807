/** The values of one session's parameters. Changes are transactional, so a state is never modified. */
import { LimitError, SqlError } from "../errors.ts";
import { offsetOfZone } from "../types/zones.ts";
import { millisecondsOf, PARAMETERS, parameterOf } from "./parameters.ts";

export type Assignments = readonly (readonly [name: string, value: string])[];
type Values = ReadonlyMap<string, string>;

/** `lasting` is what a commit leaves: it lacks the values of SET LOCAL. */
export type SettingsState = { readonly current: Values; readonly lasting: Values };

const CUSTOM_MAX = 256;

export class Settings {
  state: SettingsState;
  /** What RESET restores: the values at the start of the session. */
  readonly #defaults: Values;
  #reported: Values = new Map();

  /** Throws SqlError for an invalid assignment. */
  constructor(assignments: Assignments, connectionsMax: number, user = "postgres") {
    const initial = new Map(PARAMETERS.map(({ name, initial }) => [name, initial]));
    initial.set("max_connections", String(connectionsMax));
    initial.set("session_authorization", user);
    this.#defaults = initial;
    this.state = { current: initial, lasting: initial };
    for (const [name, value] of assignments) this.set(name, value, false);
    this.#defaults = this.state.current;
  }

  /** The value of a parameter that exists, by its exact name. */
  get(name: string): string {
    return this.state.current.get(name)!;
  }

  /** Null for a custom parameter that has not been set. */
  find(name: string): string | null {
    return this.state.current.get(parameterOf(name).name) ?? null;
  }

  durationUs(name: string): number {
    const text = this.get(name);
    // Every statement reads these, mostly with their default values.
    return text === "0" ? 0 : text === "1s" ? 1_000_000 : 1_000 * millisecondsOf(text);
  }

  /** How far the time zone is ahead of UTC. */
  zoneUs(): number {
    const name = this.get("TimeZone");
    return name === "UTC" ? 0 : offsetOfZone(name)!;
  }

  /** Null restores the default. */
  set(given: string, text: string | null, isLocal: boolean): void {
    const { name, read } = parameterOf(given);
    if (read === undefined) throw new SqlError("55P02", `parameter "${name}" cannot be changed`);
    const value = text === null ? (this.#defaults.get(name) ?? "") : read(text, name);
    const { current, lasting } = this.state;
    if (!current.has(name) && current.size >= PARAMETERS.length + CUSTOM_MAX)
      throw new LimitError(`a session can have at most ${CUSTOM_MAX} custom settings`);
    const kept = isLocal ? (lasting.get(name) ?? "") : value;
    this.state = { current: new Map(current).set(name, value), lasting: new Map(lasting).set(name, kept) };
  }

  resetAll(): void {
    const values = new Map([...this.state.current.keys()].map((name) => [name, this.#defaults.get(name) ?? ""]));
    this.state = { current: values, lasting: values };
  }

  commit(): void {
    const { current, lasting } = this.state;
    if (current !== lasting) this.state = { current: lasting, lasting };
  }

  /** The reported parameters that have changed since the last call. */
  takeChanges(): Assignments {
    const before = this.#reported;
    const { current } = this.state;
    if (before === current) return [];
    this.#reported = current;
    const changed = PARAMETERS.filter(({ name, isReported }) => isReported && before.get(name) !== current.get(name));
    return changed.map(({ name }) => [name, this.get(name)]);
  }
}
