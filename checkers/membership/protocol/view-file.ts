/** The views are saved soon after each change, and the next boot starts from what was saved. */
import type { Names, Numbers } from "./boundary.ts";
import type { NodeModel } from "./node.ts";
import { matches, shown, without } from "./values.ts";

export type ViewFileLimits = Numbers<"passiveViewMax" | "saveUs"> & { readonly contacts: Names };

/** What outlasts the boots of one host. `contents` are the last saved names and those of all later attempts. */
export type ViewDisk = { contents: Names[]; readonly isHarmed: () => boolean };

export function viewFileRules(node: NodeModel, limits: ViewFileLimits, disk: ViewDisk): void {
  const rules = node.rules("membership-view-file");
  const save = rules.duties(() => "start to save its views");
  const end = rules.duties(() => "finish saving its views");
  let loaded: Names = [];
  let isSaving = false;
  let isDirty = false;
  let lastUs = Number.NEGATIVE_INFINITY;

  node.on("view", ({ isFirst }) => {
    if (isFirst) {
      const [lost] = without([...loaded, ...limits.contacts], [node.self, ...node.passive]);
      if (lost !== undefined && node.passive.length < limits.passiveViewMax)
        rules.fail(`booted without the candidate ${lost}`);
      return;
    }
    isDirty = true;
    if (!isSaving) save.owe(limits.saveUs);
  });

  node.on("viewFile", ({ step, names }) => {
    if (step === "unreadable") return;
    if (step === "loaded") {
      loaded = names;
      if (!disk.isHarmed() && !disk.contents.some((saved) => matches(names, saved)))
        rules.fail(`loaded the views ${shown(names)} from an intact disk, but had saved ${shown(disk.contents)}`);
    } else if (step === "saving") {
      if (!save.settle()) rules.fail(`saved its views ${isSaving ? "twice at once" : "without a change"}`);
      rules.notBefore(lastUs, limits.saveUs, "saved its views again");
      rules.same(names, [...node.active, ...node.passive], "saved wrong views");
      disk.contents.push(names);
      end.oweAfterDisk();
      [isSaving, isDirty, lastUs] = [true, false, node.nowUs];
    } else {
      end.settle();
      isSaving = false;
      if (step === "saved") disk.contents = [names];
      else isDirty = true;
      if (isDirty) save.owe(limits.saveUs);
    }
  });
}
