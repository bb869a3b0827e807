/**
 * Yjs peers append to a shared list, online or offline, and must converge after healing. Only the relaying server
 * crashes.
 */
import { guest, guestClient } from "../../servers/index.ts";
import { type Scenario, scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { ADDING, SETTINGS, WITHOUT_CRASHES } from "./common.ts";
import { delivery } from "./delivery.ts";
import { floorsOf } from "../floors.ts";

export const guestYjs: Scenario = scenario({
  ...listed("guest-yjs"),
  floors: floorsOf(1),
  ...ADDING,
  settings: SETTINGS,
  node: () => guest("./programs/yjs-server.mjs"),
  client: guestClient("./programs/yjs-client.mjs"),
  faults: { kinds: [...WITHOUT_CRASHES, "kill", "power-loss"], intensityPerMille: 2000 },
  checks: [delivery(() => ({ converges: true }))],
});

export const guestAutomerge: Scenario = scenario({
  ...listed("guest-automerge"),
  floors: floorsOf(1),
  ...ADDING,
  settings: {
    ...SETTINGS,
    writesInPlace: {
      kind: "boolean",
      truePerMillion: 0,
      about: "use the published storage adapter, which does not sync",
    },
    hasResendBug: {
      kind: "boolean",
      truePerMillion: 0,
      about: "without the workaround of tests/findings/automerge-resend",
    },
    hasResetBug: {
      kind: "boolean",
      truePerMillion: 0,
      about: "without the workaround of tests/findings/automerge-reset",
    },
  },
  node: (_, { settings }) =>
    guest("./programs/automerge-server.mjs", {
      env: { WRITES_IN_PLACE: String(settings.writesInPlace), HAS_RESEND_BUG: String(settings.hasResendBug) },
    }),
  client: (host, { settings }) =>
    guestClient("./programs/automerge-client.mjs", { env: { HAS_RESET_BUG: String(settings.hasResetBug) } })(host),
  faults: { kinds: [...WITHOUT_CRASHES, "kill", "power-loss"], intensityPerMille: 2000 },
  checks: [delivery(() => ({ converges: true }))],
});
