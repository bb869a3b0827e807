/** Marks trigger faults and tell what a campaign reached, so a node must set a mark exactly when its branch is taken. */
import type { NodeModel } from "./node.ts";

/** The marks whose branch the rules of the layers report. */
const REPORTED = [
  "gm.epoch-lost",
  "multicast.grafted",
  "multicast.too-old",
  "multicast.ttl-over",
  "overlay.views-not-saved",
  "swim.incarnation-not-stored",
];

/** These need a damaged disk. */
const OF_DAMAGE = ["gm.epoch-damaged", "kv.foreign-record", "swim.incarnation-damaged"];

export function markRules(node: NodeModel, isHarmed: () => boolean): void {
  const rules = node.rules("membership-marks");
  const marks = rules.duties((mark) => `set the mark ${mark}`);
  const branches = rules.duties((mark) => `take the branch of its mark ${mark}`);
  // A mark may come before or after the step that shows its branch, and may stand for several messages.
  const markedUs = new Map<string, number>();
  const takenUs = new Map<string, number>();

  const taken = (mark: string): void => {
    takenUs.set(mark, node.nowUs);
    branches.settle(mark);
    if (markedUs.get(mark) !== node.nowUs) marks.owe(0, mark);
  };
  node.on("branch", taken);
  node.on("incarnationRefused", () => taken("swim.incarnation-not-stored"));
  node.on("viewFile", ({ step }) => step === "failed" && taken("overlay.views-not-saved"));
  node.onSent("multicast", ({ type }) => type === "graft" && taken("multicast.grafted"));

  node.on("marked", ({ mark }) => {
    markedUs.set(mark, node.nowUs);
    marks.settle(mark);
    if (REPORTED.includes(mark) && takenUs.get(mark) !== node.nowUs) branches.owe(0, mark);
    if (OF_DAMAGE.includes(mark) && !isHarmed()) rules.fail(`set the mark ${mark}, though its disk is intact`);
    if (mark === "") rules.fail("set a mark without a name");
  });
}
