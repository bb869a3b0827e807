/** The last client's host sends stray messages to the store's Raft ports during the faults. */
import { Random } from "../../sim/random.ts";
import { settingsOf } from "../../systems/kv/options.ts";
import { has } from "../features.ts";
import { sendStrays } from "../raft/strays.ts";
import { bootUsOf } from "../untidy.ts";
import { RAFT_PORT, storeOf } from "./options.ts";
import type { KvExtension } from "./settings.ts";

const about = "the Raft ports get messages of another group or version";

export const strays: KvExtension = {
  settings: { hasStrays: { kind: "boolean", truePerMillion: 250_000, about } },
  isOn: has("hasStrays"),
  start: (_control, context) => ({
    clientBoots(host) {
      const { nodes, clients, settings } = context;
      if (host.name !== clients.at(-1)) return;
      sendStrays(host, {
        addresses: nodes.map((name) => ({ host: name, port: RAFT_PORT })),
        options: settingsOf(storeOf(context)).raft,
        random: new Random(String(settings.transferDraw), `strays/${host.boot.incarnation}`),
        untilUs: bootUsOf(settings) + settings.chaosUs,
      });
    },
  }),
};
