/** Implements TCP keep-alive (RFC 9293, section 3.8.4), with which an idle endpoint detects that its peer is gone. */
import type { KeepAliveOptions } from "../host.ts";
import type { EventId, EventKind, Kernel } from "../kernel.ts";
import { assertInteger } from "../arguments.ts";

export type KeepAliveTarget = {
  readonly tieKey: number;
  /** The time at which the last segment from the peer arrived before keep-alive was enabled. */
  readonly lastReceivedUs: number;
  /**
   * True while the retransmission timer is running. No probes are sent then, because retransmission has its own
   * timeout.
   */
  isSending(): boolean;
  probe(): void;
  giveUp(): void;
};

export class KeepAlive {
  static readonly #DUE: EventKind = { name: "net.keep-alive", sync: true, run: (self: KeepAlive) => self.#onDue() };
  readonly #kernel: Kernel;
  readonly #options: KeepAliveOptions;
  readonly #target: KeepAliveTarget;
  #timer: EventId;
  #unanswered = 0;

  /** Throws RangeError for an option that is not a positive integer. */
  constructor(kernel: Kernel, options: KeepAliveOptions, target: KeepAliveTarget) {
    for (const name of ["idleUs", "intervalUs", "probesMax"] as const)
      assertInteger(options[name], 1, Number.MAX_SAFE_INTEGER, name);
    this.#kernel = kernel;
    this.#options = options;
    this.#target = target;
    this.#timer = this.#after(Math.max(0, target.lastReceivedUs + options.idleUs - kernel.nowUs));
  }

  /** Called when a segment from the peer arrives. Restarts the idle timer. */
  segmentReceived(): void {
    this.#unanswered = 0;
    this.#timer = this.#kernel.move(this.#timer, this.#kernel.nowUs + this.#options.idleUs);
  }

  stop(): void {
    this.#kernel.cancel(this.#timer);
  }

  #onDue(): void {
    const { idleUs, intervalUs, probesMax } = this.#options;
    if (this.#target.isSending()) this.#timer = this.#after(idleUs);
    else if (this.#unanswered === probesMax) this.#target.giveUp();
    else {
      this.#unanswered++;
      this.#timer = this.#after(intervalUs);
      this.#target.probe();
    }
  }

  #after(delayUs: number): EventId {
    const { tieKey } = this.#target;
    return this.#kernel.at(this.#kernel.nowUs + delayUs, { owner: null, kind: KeepAlive.#DUE, a: this, tieKey });
  }
}
