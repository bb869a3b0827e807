import type { Violation } from "../monitor.ts";

/**
 * Checks that no id of an update or request is used twice, across hosts and boots. A reused id is dropped as a
 * duplicate or gets the earlier response. Other checks can miss this, since a request may go without a response.
 */
export class NameMonitor {
  readonly violations: Violation[] = [];
  readonly #issuers: Map<string, string> = new Map();
  readonly #used: Set<string> = new Set();

  /** Records that `issuer` ("boot 2 of c1") issued an id. `name` includes its kind: "request c1#2/7". */
  given(name: string, issuer: string): void {
    const before = this.#issuers.get(name);
    if (before === undefined) this.#issuers.set(name, issuer);
    else this.violations.push({ message: `${issuer} reused the id of ${name}, which ${before} had already issued.` });
  }

  /**
   * Records that the replica `user` made an update for the request `name`. It is a violation if that request was never
   * issued, or was already executed.
   */
  used(name: string, user: string): void {
    const wrong = this.#used.has(name) ? "had already been executed" : this.#issuers.has(name) ? null : "nobody issued";
    this.#used.add(name);
    if (wrong !== null) this.violations.push({ message: `${user} made an update for ${name}, which ${wrong}.` });
  }
}
