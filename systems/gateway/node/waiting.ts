/** Waits for conditions, with a time limit. Whoever changes what they depend on calls `wake`. */
export class Waiting {
  readonly #checks = new Set<() => void>();

  /** Resolves with true once the condition holds, and with false after `withinMs`. */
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
