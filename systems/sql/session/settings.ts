/**
 * The values of one session's run-time parameters. Changes are transactional, so each change creates a new immutable
 * state, which a rollback can discard.
 */
import { LimitError, SqlError } from "../errors.ts";
import { offsetOfZone } from "../types/zones.ts";
import { millisecondsOf, PARAMETERS, parameterOf } from "./parameters.ts";

export type Assignments = readonly (readonly [name: string, value: string])[];
type Values = ReadonlyMap<string, string>;

/**
 * `current` holds the parameter values in effect. `lasting` holds the values that remain after a commit, which exclude
 * those of SET LOCAL.
 */
export type SettingsState = { readonly current: Values; readonly lasting: Values };

const CUSTOM_MAX = 256;

export class Settings {
  state: SettingsState;
  /** The parameter values at the start of the session, which RESET restores. */
  readonly #defaults: Values;
  #reported: Values = new Map();

  /** Starts from the built-in defaults, and applies `assignments`. Throws SqlError for an invalid assignment. */
  constructor(assignments: Assignments, connectionsMax: number, user = "postgres") {
    const initial = new Map(PARAMETERS.map(({ name, initial }) => [name, initial]));
    initial.set("max_connections", String(connectionsMax));
    initial.set("session_authorization", user);
    this.#defaults = initial;
    this.state = { current: initial, lasting: initial };
    for (const [name, value] of assignments) this.set(name, value, false);
    this.#defaults = this.state.current;
  }

  /** Returns the current value of a parameter. `name` must be the canonical name of an existing parameter. */
  get(name: string): string {
    return this.state.current.get(name)!;
  }

  /**
   * Returns the current value of a parameter, ignoring the case of `name`. Returns null for a custom parameter that has
   * not been set.
   */
  find(name: string): string | null {
    return this.state.current.get(parameterOf(name).name) ?? null;
  }

  durationUs(name: string): number {
    const text = this.get(name);
    // Fast path for the default values, because every statement reads the timeout parameters.
    return text === "0" ? 0 : text === "1s" ? 1_000_000 : 1_000 * millisecondsOf(text);
  }

  /** Returns the offset of the session's time zone in microseconds, positive east of UTC. */
  zoneUs(): number {
    const name = this.get("TimeZone");
    return name === "UTC" ? 0 : offsetOfZone(name)!;
  }

  /**
   * Sets a run-time parameter, only for the current transaction if `isLocal`. A null `text` restores the session's
   * initial value.
   */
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

  /**
   * Returns the parameters that must be reported to the client and have changed since the previous call, with their new
   * values.
   */
  takeChanges(): Assignments {
    const before = this.#reported;
    const { current } = this.state;
    if (before === current) return [];
    this.#reported = current;
    const changed = PARAMETERS.filter(({ name, isReported }) => isReported && before.get(name) !== current.get(name));
    return changed.map(({ name }) => [name, this.get(name)]);
  }
}
