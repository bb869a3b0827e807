/** What the servers of a probe could not do. During a request, that makes only the request's route a gap. */
import { POSTGRES, SQL_ENGINE, UNDECIDED, type Undecided } from "../../runtime/engine/undecided.ts";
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
  /** Each request waits for the work that it leaves to its timers. Set for an application with any refusal. */
  awaitsLateWork = false;
  readonly #outside: OutsideService | null;
  #cause: string | undefined;
  #callsSeen = 0;
  #hasRefused = false;

  constructor(control: Control, layout: Layout, outside: OutsideService | null) {
    this.#outside = outside;
    let restarts = 0;
    control.world.onObservation(UNDECIDED, (host, _incarnation, record) => {
      const refusal = record as Undecided;
      const isOfServer = layout.nodes.some(({ name, definition }) => name === host && isServer(definition));
      // Postgres has other engines to fall back on.
      const hasFallback = [POSTGRES, SQL_ENGINE].includes(refusal.property);
      this.#hasRefused ||= !hasFallback;
      if (!this.isAsking || hasFallback || ++restarts > RESTARTS_MAX) this.fatal ??= refusal;
      else this.#cause ??= refusal.cause;
      // A server that has refused serves nothing more in that boot.
      if (isOfServer && this.fatal === null)
        control.after(0, () => {
          control.kill(host);
          control.boot(host);
        });
    });
  }

  /** Whether any work of this boot was not simulated. */
  get hasAny(): boolean {
    return this.#hasRefused || this.#guessSince(0) !== undefined;
  }

  /** Why the work since the last call was not simulated, if it was not. */
  take(): string | undefined {
    const cause = this.#cause ?? this.#guessSince(this.#callsSeen);
    [this.#cause, this.#callsSeen] = [undefined, this.#outside?.done.length ?? 0];
    return cause;
  }

  /** A worker's polls belong to no request. */
  #guessSince(first: number): string | undefined {
    const guessed = guessedIn(this.#outside, first).find(
      ({ call }) => call.headers["x-amz-target"] !== "AmazonSQS.ReceiveMessage",
    );
    return guessed && reasonOf(guessed);
  }
}
