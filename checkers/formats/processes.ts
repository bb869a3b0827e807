/**
 * Maps the processes of a recorded history to numbers. Integers keep their value, and names such as "c1" are numbered
 * in order of appearance.
 */
import { HistoryError, type PlainJson, show } from "../history.ts";
import { isKeyword, nameOf } from "../marked-values.ts";

/** An entry of Jepsen's nemesis, which injects and heals faults. No checker reads these; the HTML report draws them. */
export type NemesisEntry = {
  /** The entry's index in the history. In a log, only clients' entries count, so this is the index of the next one. */
  readonly index: number;
  /** The time in microseconds; -1 if the format has none. */
  readonly timeUs: number;
  readonly f: string;
  /** The argument or the result, as text. Empty if there is none. */
  readonly value: string;
};

/** The process number of an event that names no process. */
export const NO_PROCESS = -1;

/** The first number that is assigned to named processes. Integer processes below it keep their own value. */
const NAMES_FROM = 1_000_000_000;

/** Assigns numbers to the processes of one history. */
export class ProcessNames {
  readonly #numbers = new Map<string, number>();

  /**
   * Returns the number of a client process, or undefined for the nemesis. Throws HistoryError if `process` is neither
   * an integer nor a name.
   */
  numberOf(process: PlainJson | undefined, line: number): number | undefined {
    if (process === undefined || process === null) return NO_PROCESS;
    if (typeof process === "number" && Number.isSafeInteger(process)) {
      return process < NAMES_FROM ? process : this.#named(`${process}`);
    }
    const name = nameOf(process);
    if (name === undefined || name === "")
      throw new HistoryError(line, "an integer or a name as process", show(process));
    if (/^nemesis\b/.test(name)) return undefined;
    return this.#named(isKeyword(process) ? `:${name}` : `"${name}`);
  }

  #named(name: string): number {
    let number = this.#numbers.get(name);
    if (number === undefined) {
      number = NAMES_FROM + this.#numbers.size;
      this.#numbers.set(name, number);
    }
    return number;
  }
}
