/**
 * Manages the file `<name>.flows.json`. `seedbed try` replaces only flows that it generated and that are unedited. If
 * the file is entirely the user's, generated flows go to `<name>.generated.flows.json` instead.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { crc32 } from "node:zlib";
import { writeWhole } from "../../campaign/store/store.ts";
import { unmatched } from "../../checkers/states/change.ts";
import { FLOWS_MAX, flowsText, readFlows } from "../../services/flows/file.ts";
import { type Flow, methodOf } from "../../services/flows/flow.ts";
import { isRecorded } from "../../services/importers/stamp.ts";
import { isWrite, type ReplayedFlow } from "../../services/probe/probe-result.ts";

const STAMP = /(?:^|, )written by try \(([\da-f]{8})\)$/;

export class FlowsFile {
  readonly file: string;
  /** The flows that the user recorded, wrote or edited. */
  readonly own: readonly Flow[];
  /** The flows of `<name>.flows.json` if that file is entirely the user's and must not be changed. Otherwise empty. */
  readonly #fixed: readonly Flow[];
  /** The path of the file to which generated flows are written. `#all` holds that file's current flows. */
  readonly #target: string;
  readonly #all: readonly Flow[];

  /** Reads the flows of `<stem>.flows.json`. Throws UsageError if the file is malformed. */
  constructor(stem: string) {
    this.file = `${stem}.flows.json`;
    const flowsIn = (file: string): readonly Flow[] => (fs.existsSync(file) ? readFlows(file) : []);
    const isOwn = (flow: Flow): boolean => STAMP.exec(flow.source ?? "")?.[1] !== checksum(flow);
    const flows = flowsIn(this.file);
    this.#fixed = flows.every(isOwn) && !flows.every(isRecorded) ? flows : [];
    this.#target = this.#fixed.length === 0 ? this.file : `${stem}.generated.flows.json`;
    this.#all = flowsIn(this.#target);
    this.own = [...this.#fixed, ...this.#all.filter(isOwn)];
  }

  /** Returns the path of the separate file for generated flows, or undefined if `flows` do not need one. */
  generatedFor(flows: readonly Flow[]): string | undefined {
    return this.#fixed.length > 0 && flows.length > this.#fixed.length ? this.#target : undefined;
  }

  /**
   * Returns the imported flows whose names are not among the user's flows, so that an edited import is not imported
   * again.
   */
  newAmong(imported: readonly Flow[]): Flow[] {
    return imported.filter(({ name }) => !this.own.some((each) => each.name === name));
  }

  /**
   * Returns the flows to save: the user's, followed by the generated flows that contain a write. `replayed` must begin
   * with the user's flows.
   */
  flowsAfter(replayed: readonly ReplayedFlow[]): Flow[] {
    const all = [...this.own];
    for (const { flow } of replayed.slice(this.own.length)) {
      if (all.length >= FLOWS_MAX || !flow.steps.some((step) => isWrite(methodOf(step)))) continue;
      let name = flow.name;
      for (let i = 2; all.some((other) => other.name === name); i++) name = `${flow.name}-${i}`;
      const source = [...(flow.source === undefined ? [] : [flow.source]), `written by try (${checksum(flow)})`].join(
        ", ",
      );
      all.push({ name, source, steps: flow.steps });
    }
    return all;
  }

  /** Saves the flows if they have changed, or removes the file if none are left. Returns the lines to print. */
  write(all: readonly Flow[]): string[] {
    const flows = all.slice(this.#fixed.length);
    if (unmatched(flows, this.#all, (flow) => JSON.stringify(flow)).flat().length === 0) return [];
    if (flows.length === 0) fs.rmSync(this.#target);
    else writeWhole(this.#target, flowsText(flows, "seedbed try"));
    return [`${flows.length === 0 ? "removed" : "wrote"} ${path.relative(process.cwd(), this.#target)}`];
  }
}

function checksum({ steps }: Flow): string {
  return crc32(JSON.stringify(steps)).toString(16).padStart(8, "0");
}
