/**
 * Tracks operations that the emulated servers do not support. If one occurs during a request, only that request's route
 * is reported as untested.
 */
import { POSTGRES, SQL_ENGINE, UNDECIDED, type Undecided } from "../../runtime/engine/undecided.ts";
import type { Control } from "../../sim/control.ts";
import { isServer } from "../definition.ts";
import type { Layout } from "../layout.ts";
import type { OutsideService } from "../outside/service.ts";
import { guessedIn, reasonOf } from "./aws.ts";

/**
 * Maximum number of server restarts after unsupported operations. Beyond that, the server is considered unable to serve
 * the application.
 */
const RESTARTS_MAX = 200;

export class Refusals {
  /** The reason why a server cannot serve the application at all, or null. Once it is set, the simulation stops. */
  fatal: Undecided | null = null;
  /** True while a client is sending requests. */
  isSendingRequests = false;
  /**
   * If true, each request also waits for the timers that it started. Set once the application has attempted any
   * unsupported operation.
   */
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
      // An unsupported Postgres feature ends this probe, so that it can be repeated with another Postgres engine.
      const hasFallback = [POSTGRES, SQL_ENGINE].includes(refusal.property);
      this.#hasRefused ||= !hasFallback;
      if (!this.isSendingRequests || hasFallback || ++restarts > RESTARTS_MAX) this.fatal ??= refusal;
      else this.#cause ??= refusal.cause;
      // Restart the server, because an emulator serves nothing more after it has refused an operation.
      if (isOfServer && this.fatal === null)
        control.after(0, () => {
          control.kill(host);
          control.boot(host);
        });
    });
  }

  /**
   * True if anything in this boot could not be simulated: an unsupported operation, or an AWS call with a guessed
   * response.
   */
  get hasAny(): boolean {
    return this.#hasRefused || this.#guessSince(0) !== undefined;
  }

  /** Returns the reason why an operation since the last call could not be simulated, or undefined if there was none. */
  take(): string | undefined {
    const cause = this.#cause ?? this.#guessSince(this.#callsSeen);
    [this.#cause, this.#callsSeen] = [undefined, this.#outside?.done.length ?? 0];
    return cause;
  }

  /**
   * Returns the reason for the first AWS call from index `first` on that got a guessed response. Ignores SQS polls,
   * which belong to no request.
   */
  #guessSince(first: number): string | undefined {
    const guessed = guessedIn(this.#outside, first).find(
      ({ call }) => call.headers["x-amz-target"] !== "AmazonSQS.ReceiveMessage",
    );
    return guessed && reasonOf(guessed);
  }
}
