/** Every replica reports each command of its range, and again after a restart. This recognizes the first report. */
export class AppliedCommands {
  readonly #latest: Map<number, number> = new Map();

  isNew(range: number, index: number): boolean {
    if (index <= (this.#latest.get(range) ?? 0)) return false;
    this.#latest.set(range, index);
    return true;
  }
}
