/**
 * Implements /dev/seedbed-host, the device through which go/workload/host.go reports assertions and observations, and
 * registers actions and state.
 */
import { offerHandle, registeredOffers } from "../../../sim/handles.ts";
import type { Host, PlainData } from "../../../sim/host.ts";
import type { Sink } from "./streams.ts";

export const HOST_DEVICE = "/dev/seedbed-host";

export type Offers = { actions?: { [name: string]: () => unknown }; state?: () => unknown };
type Message = { readonly f?: string; readonly name: string; readonly value: PlainData; readonly error?: string };

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.e+-]*/g;

/**
 * Returns a function that opens the device. Actions and state that the program registers are stored in `own`, a
 * participant's functions. Without `own` they become the boot's handle, which scripts can call.
 */
export function hostDevice(host: Host, own?: Offers): (send: (text: string) => void) => Sink {
  const offers = (): Offers => {
    own ??= offerHandle(host, {});
    registeredOffers.add(own);
    return own;
  };
  return (send) => {
    const waiting: ((reply: Message) => void)[] = [];
    const call = (): Promise<unknown> =>
      new Promise((resolve, reject) => {
        waiting.push(({ value, error }) => (error === undefined ? resolve(value) : reject(new Error(error))));
        send("\n");
      });
    return (bytes) => {
      const message: Message = JSON.parse(Buffer.from(bytes).toString().replace(TOKEN, exact));
      const { f, name, value } = message;
      if (f === undefined) waiting.shift()?.(message);
      else if (f === "agree") host.agree?.(name, value);
      else if (f === "always") host.always(false, name, () => value);
      else if (f === "sometimes") host.sometimes(value === true, name);
      else if (f === "observe") host.observe(name, () => value);
      else if (f === "action") offers().actions = { ...offers().actions, [name]: call };
      else if (f === "state") offers().state = call;
      else throw new Error(`The package seedbed/workload is newer than this Seedbed, which lacks "${f}".`);
    };
  };
}

/**
 * Quotes a JSON integer that is too large for a number, because distinct 64-bit integers could round to the same value.
 */
const exact = (token: string): string =>
  /^-?\d+$/.test(token) && !Number.isSafeInteger(+token) ? `"${token}"` : token;
