/** Handles the updates that the callbacks of another update make. */
import type { Host, PlainData } from "../../../sim/host.ts";

const WARNING =
  "A prepare callback has made another update of the same object. Compute the operation only after that call. " +
  "Otherwise both updates may get the same dot, and one of them is lost.";

export class NestedUpdates {
  /**
   * True while `describe` runs. Its update is in the state but not yet in the journal, so a nested update must wait.
   * Recovery would drop a record that precedes an earlier one.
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

  /** Warns once that `prepare` has updated its own object. A replica cannot tell if the operation is from before that. */
  warn(host: Pick<Host, "log">): void {
    if (!this.#hasWarned) host.log(WARNING, undefined, "warn");
    this.#hasWarned = true;
  }
}
