/**
 * Counts work that is too small a share of any message type for the costs to show it. The counts are marks of the run,
 * but not of a node, so they trigger no fault and change no digest.
 */
import type { Wires } from "../../checkers/membership/protocol/boundary.ts";
import type { ProtocolRecords } from "../../checkers/membership/protocol/monitor.ts";
import { listenTo } from "../../run/monitors.ts";
import { behavioursOn } from "../../sim/behaviours.ts";
import type { Control } from "../../sim/control.ts";

export function countMembershipWork(control: Control): void {
  if (!behavioursOn(control.world).countsMembershipWork) return;
  const { properties } = control.world;
  listenTo<ProtocolRecords>(control, {
    "membership.recommended": () => properties.mark("gm.lost-node-probed"),
    "membership.boundary": ({ event }) => {
      if (event.name !== "sent" || event.data.layer !== "swim") return;
      const { news = [] } = event.data.message as Partial<Wires["swim"]>;
      for (let i = 0; i < news.length; i++) properties.mark("swim.news-sent");
    },
  });
}
