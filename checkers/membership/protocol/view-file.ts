/**
 * The rule that a node saves each new neighbour to disk, so that its next boot can rejoin without a configured contact
 * node.
 */
import type { Names, Numbers } from "./boundary.ts";
import type { NodeModel } from "./node.ts";
import { without } from "./values.ts";

export type ViewFileLimits = Numbers<"saveUs">;

export function viewFileRules(node: NodeModel, { saveUs }: ViewFileLimits): void {
  const save = node.obligations("membership-saved-views").deadlines((peer) => `save its neighbour ${peer}`);
  let saved: Names = [];

  node.on("view", ({ added, dropped }) => {
    for (const peer of without(added, saved)) save.expectAfterDisk(saveUs, peer);
    for (const peer of dropped) save.remove(peer);
  });

  node.on("viewFile", ({ step, names }) => {
    if (step === "failed") save.open.clear();
    if (step !== "loaded" && step !== "saved") return;
    saved = names;
    for (const peer of names) save.remove(peer);
  });
}
