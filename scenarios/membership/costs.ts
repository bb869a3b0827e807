/**
 * Counts protocol work that is too small a share of any message type to show in the measured costs. The counts are
 * marks of the whole run rather than of a node, so they trigger no fault and do not change the run's digest.
 */
import type { ProtocolRecords } from "../../checkers/membership/protocol/monitor.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Control } from "../../sim/control.ts";

export function countMembershipWork(control: Control): void {
  const { properties } = control.world;
  let isHandlingDigest = false;
  listenTo<ProtocolRecords>(control, {
    "membership.recommended": () => properties.mark("gm.lost-node-probed"),
    "membership.boundary": ({ event: { name, data } }) => {
      if (name === "received") isHandlingDigest = "versions" in data.message;
      else if (name === "handled") isHandlingDigest = false;
      else if (name === "sent" && isHandlingDigest && "records" in data.message)
        for (const _record of data.message.records) properties.mark("gm.record-sent-for-digest");
    },
  });
}
