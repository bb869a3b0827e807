/** The ports that sockets get when they bind to port 0. They lie below those that the host gives to its connections. */
import type { Host } from "../../../sim/host.ts";
import { current } from "../../guards/kit.ts";
import { hostHas } from "../host-behaviour.ts";

const FIRST = 33_000;
const COUNT = 7000;
/** It has no factor in common with COUNT, so every port gets its turn. */
const STEP = 2671;

const inTurn: WeakSet<object> = new WeakSet();

/** For a boot that must get the same ports each time: its scenario names the one that its requests go to. */
export function keepPortsInTurn(): void {
  inTurn.add(current()!); // a program starts in an event of its host
}

export class AnyPort {
  readonly #host: Host;
  /** Repros of 0.4.0 get the ports in turn too. */
  readonly #isRandom: boolean = hostHas("followsLinux") && !inTurn.has(current()!);
  #count = 0;

  constructor(host: Host) {
    this.#host = host;
  }

  /** Returns one that is taken only if all are. */
  next(isTaken: (port: number) => boolean = () => false): number {
    // A port that was just closed does not come again soon: programs close a few to find free ones.
    if (this.#isRandom && this.#count === 0) this.#count = COUNT + this.#host.random.below(COUNT);
    for (let tried = 1; ; tried++) {
      const port = FIRST + (this.#count % COUNT);
      this.#count += this.#isRandom ? STEP : 1;
      if (tried === COUNT || !isTaken(port)) return port;
    }
  }
}
