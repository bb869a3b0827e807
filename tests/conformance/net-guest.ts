/** A guest that hands the suite a Net over its own `node:net`. */
import type { Net } from "../../sim/host.ts";
import { makeNodeNet } from "./net-node.ts";

const { net } = makeNodeNet();

export function invoke(act: (net: Net) => unknown): void {
  act(net);
}
