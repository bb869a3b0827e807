/**
 * Runs a second, single-node membership cluster on a host. Within one boot of the host, that node is stopped, its files
 * may be damaged, and it is started again.
 */
import type { Host } from "../../sim/host.ts";
import { onSinglePort } from "../../systems/kit/single-port.ts";
import { SWIM_DEFAULTS } from "../../systems/membership/detector/options.ts";
import { startMembership } from "../../systems/membership/node.ts";
import { membershipOptions } from "../../systems/membership/options.ts";
import { reportAcknowledged, startOnlyCopy } from "../only-copy.ts";

const PORT = 7101;
const STARTS = 3;
const FOLDER = "/lone-kv";

export async function runLoneNode(real: Host): Promise<void> {
  const name = `${real.name}:${PORT}`;
  const host = onSinglePort({ ...real, observe: () => {} }, { port: PORT, name, cluster: "lone" });
  const options = membershipOptions({
    contacts: [name],
    overlay: { folder: "/lone-overlay" },
    detector: { kind: "swim", swim: { ...SWIM_DEFAULTS, folder: "/lone-swim" } },
    gm: { folder: "/lone-gm" },
    kv: { folder: FOLDER },
  });
  for (let start = 0; start < STARTS; start++) {
    const { kv, stop } = await startOnlyCopy(real, {
      host,
      folder: FOLDER,
      start: (skipsDamage) => startMembership(host, { ...options, skipsDamage }),
      valuesOf: ({ kv }) => kv.keys(),
    });
    const write = async (key: string): Promise<void> => {
      const { kind } = await kv.requestOp(key, null, [{ kind: "enable", field: "flag" }]);
      if (kind === "ok") reportAcknowledged(real, key);
    };
    const key = `${real.boot.incarnation}.${start}`;
    await write(`${key} before`);
    // Stop the node while a write is in progress. That write must still complete.
    await Promise.all([write(`${key} during`), stop()]);
  }
}
