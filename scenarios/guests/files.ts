/**
 * Scenarios for packages that store data in files. Each runs behind an express service, with clients that use fetch.
 */
import { guest, guestClient } from "../../servers/index.ts";
import { type Scenario, scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { ADDING, SETTINGS, WITHOUT_CRASHES } from "./common.ts";
import { delivery } from "./delivery.ts";
import { floorsOf } from "../floors.ts";

const points = { disk: ["open", "write", "sync", "rename"] };

/**
 * NeDB appends without syncing, as it documents. So its data must survive a kill, and is not tested against a power
 * loss.
 */
export const guestNedb: Scenario = scenario({
  ...listed("guest-nedb"),
  floors: floorsOf(1),
  ...ADDING,
  settings: SETTINGS,
  node: () => guest("./programs/nedb-server.mjs"),
  client: guestClient("./programs/list-client.mjs"),
  faults: { kinds: [...WITHOUT_CRASHES, "kill", "stop"], intensityPerMille: 3000, points },
  checks: [delivery()],
});

/**
 * write-file-atomic guarantees an intact file. For the latest version to survive a power loss, the service must sync
 * the directory.
 */
export const guestWriteFileAtomic: Scenario = scenario({
  ...listed("guest-write-file-atomic"),
  floors: floorsOf(1),
  ...ADDING,
  settings: {
    ...SETTINGS,
    trustsRename: {
      kind: "boolean",
      truePerMillion: 0,
      about: "deliberate bug: the service does not sync the directory",
    },
  },
  node: (_, { settings }) =>
    guest("./programs/write-file-atomic-server.mjs", { env: { TRUSTS_RENAME: String(settings.trustsRename) } }),
  client: guestClient("./programs/list-client.mjs"),
  faults: { kinds: [...WITHOUT_CRASHES, "kill", "power-loss", "stop"], intensityPerMille: 3000, points },
  checks: [delivery()],
});
