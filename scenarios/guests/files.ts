/** Packages that keep data in files, each behind an express service with fetch clients. */
import { guest, guestClient } from "../../servers/index.ts";
import { type Scenario, scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { ADDING, SETTINGS, WITHOUT_CRASHES } from "./common.ts";
import { delivery } from "./delivery.ts";
import { floorsOf } from "../floors.ts";

const points = { disk: ["open", "write", "sync", "rename"] };

/** NeDB appends without syncing and says so: it promises to survive the end of its process, not of its machine. */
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

/** The package promises a whole file. For the newest one to survive a power loss, the service must sync the folder. */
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
