/** What the servers of a probe could not do. During a request, that makes only the request's route a gap. */
import { POSTGRES, SQL_ENGINE, UNDECIDED, type Undecided } from "../../runtime/undecided.ts";
import type { Control } from "../../sim/control.ts";
import { isServer } from "../definition.ts";
import type { Layout } from "../layout.ts";
import type { OutsideService } from "../outside/service.ts";
import { guessedIn, reasonOf } from "./aws.ts";

/** A server that fails again and again has more than a missing command. */
const RESTARTS_MAX = 200;

export class Refusals {
  /** Why a server could not serve the application at all. The world stops then. */
  fatal: Undecided | null = null;
  /** A client is sending requests. */
  isAsking = false;
  readonly #outside: OutsideService | null;
  #cause: string | undefined;
  #callsSeen = 0;

  constructor(control: Control, layout: Layout, outside: OutsideService | null) {
    this.#outside = outside;
    let restarts = 0;
    control.world.onObservation(UNDECIDED, (host, _incarnation, record) => {
      const refusal = record as Undecided;
      const isOfServer = layout.nodes.some(({ name, definition }) => name === host && isServer(definition));
      // Postgres has other engines to fall back on.
      const isFatal = !this.isAsking || [POSTGRES, SQL_ENGINE].includes(refusal.property);
      if (isFatal || ++restarts > RESTARTS_MAX) this.fatal ??= refusal;
      else this.#cause ??= refusal.cause;
      // A server that has refused serves nothing more in that boot.
      if (isOfServer && this.fatal === null)
        control.after(0, () => {
          control.kill(host);
          control.boot(host);
        });
    });
  }

  /** Why the work since the last call was not simulated, if it was not. A worker's polls belong to no request. */
  take(): string | undefined {
    const guessed = guessedIn(this.#outside, this.#callsSeen).find(
      ({ call }) => call.headers["x-amz-target"] !== "AmazonSQS.ReceiveMessage",
    );
    const cause = this.#cause ?? (guessed && reasonOf(guessed));
    [this.#cause, this.#callsSeen] = [undefined, this.#outside?.done.length ?? 0];
    return cause;
  }
}
