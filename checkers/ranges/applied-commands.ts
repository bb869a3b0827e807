/**
 * Detects the first report of each applied command. Every replica of a range reports each command, and reports it again
 * when it replays its log after a restart.
 */
export class AppliedCommands {
  readonly #latest: Map<number, number> = new Map();

  isNew(range: number, index: number): boolean {
    if (index <= (this.#latest.get(range) ?? 0)) return false;
    this.#latest.set(range, index);
    return true;
  }
}
