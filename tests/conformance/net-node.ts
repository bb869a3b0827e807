/** The production host's Net, on which every name is this machine. */
import { Life } from "../../runtime/real/life.ts";
import { LOOPBACK, Names } from "../../runtime/real/names.ts";
import { RealNet } from "../../runtime/real/net.ts";

export function makeNodeNet(): RealNet {
  const life = new Life(({ error }) => {
    throw error;
  });
  const own = { address: LOOPBACK, portOffset: 0 };
  return new RealNet({ life, name: "a", own, names: new Names(4, () => LOOPBACK), warn: () => {} });
}
