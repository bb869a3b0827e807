/** Waits for conditions with a time limit. Code that changes the state on which they depend must call `wake`. */
export class Waiting {
  readonly #checks = new Set<() => void>();

  /** Resolves with true once the condition holds, or with false if it still does not after `withinMs`. */
  until(condition: () => boolean, withinMs: number): Promise<boolean> {
    if (condition()) return Promise.resolve(true);
    return new Promise((resolve) => {
      const end = (holds: boolean): void => {
        clearTimeout(timer);
        this.#checks.delete(check);
        resolve(holds);
      };
      const check = (): void => {
        if (condition()) end(true);
      };
      const timer = setTimeout(end, withinMs, false);
      this.#checks.add(check);
    });
  }

  wake(): void {
    for (const check of this.#checks) check();
  }
}
