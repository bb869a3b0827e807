/** The production host's Net, on which every name is this machine. */
import { keyedNet } from "../../runtime/real/keyed/net.ts";
import { Life } from "../../runtime/real/life.ts";
import { LOOPBACK, Names } from "../../runtime/real/names.ts";
import { RealNet } from "../../runtime/real/net.ts";
import { realTimers } from "../../runtime/real/timers.ts";
import type { Net } from "../../sim/host.ts";

export function makeNodeNet(key?: string): { readonly net: Net; close(): void } {
  const life = new Life(({ error }) => {
    throw error;
  });
  const own = { address: LOOPBACK, portOffset: 0 };
  const init = { life, name: "a", own, names: new Names(4, () => LOOPBACK), warn: () => {} };
  const plain = new RealNet(init);
  const { timers } = realTimers(life, true);
  const net = key === undefined ? plain : keyedNet(plain, { ...init, timers, keys: [key] });
  return { net, close: () => plain.close() };
}
