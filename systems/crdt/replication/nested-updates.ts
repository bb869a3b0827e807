/**
 * Handles re-entrant updates of a replica: those made from inside the `prepare` or `describe` callback of another
 * update.
 */
import type { Host, PlainData } from "../../../sim/host.ts";

const WARNING =
  "A prepare callback has made another update of the same object. Compute the operation only after that call. " +
  "Otherwise both updates may get the same dot, and one of them is lost.";

export class NestedUpdates {
  /**
   * True while the user's `describe` callback runs. The update that it describes is in the state but not yet in the
   * journal, so a nested update must wait. Otherwise the two would be journaled out of order, and recovery would drop
   * the nested one.
   */
  isDescribing = false;
  #hasWarned = false;

  describe<O>(describe: ((op: O) => PlainData) | undefined, op: O): PlainData {
    this.isDescribing = true;
    try {
      return describe?.(op) ?? null;
    } finally {
      this.isDescribing = false;
    }
  }

  /**
   * Warns once that a `prepare` callback has made a nested update of the same object. The replica cannot tell whether
   * the callback computed its own operation before that update, in which case both may get the same dot.
   */
  warn(host: Pick<Host, "log">): void {
    if (!this.#hasWarned) host.log(WARNING, undefined, "warn");
    this.#hasWarned = true;
  }
}
