/**
 * Records the fates of single packets. A fate says that a packet is lost or takes a given time to arrive. It has the
 * form of a `Choice`, at an address that is never drawn at random. The effects of faults on packets are recorded as
 * fates, so that a few choices can replace a whole fault.
 */
import { type Choice, PURPOSE } from "./kernel.ts";

/**
 * The value of a `Choice` that makes a packet get lost. Any other value is the packet's transit time in microseconds.
 */
export const FATE_LOST = 0xffffffff;

/**
 * Maximum number of packet fates recorded per fault. A fault that affects more packets is not worth replacing by
 * individual choices.
 */
const FATES_MAX = 256;

/** The packets that one fault dropped or delayed. `fault` is the fault's index in the plan. */
export type FaultFates = { readonly fault: number; readonly choices: readonly Choice[] };

export function isFate({ at }: Choice): boolean {
  return at.endsWith(`:${PURPOSE.netFate}`);
}

export class FateLog {
  readonly #byFault: Map<number, Choice[]> = new Map();

  note(fault: number, choice: Choice): void {
    const choices = this.#byFault.get(fault);
    if (choices === undefined) this.#byFault.set(fault, [choice]);
    else if (choices.length <= FATES_MAX) choices.push(choice);
  }

  /**
   * Returns the packets that each fault affected, omitting faults that affected more than `FATES_MAX`. If a packet is
   * listed twice, its later entry applies.
   */
  complete(): readonly FaultFates[] {
    return [...this.#byFault].flatMap(([fault, choices]) => (choices.length > FATES_MAX ? [] : [{ fault, choices }]));
  }
}
