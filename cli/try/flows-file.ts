/** The file `<name>.flows.json`. `try` replaces only the flows that it generated and that are unedited. */
import * as fs from "node:fs";
import * as path from "node:path";
import { crc32 } from "node:zlib";
import { writeWhole } from "../../campaign/store.ts";
import { FLOWS_MAX, flowsText, readFlows } from "../../services/flows/file.ts";
import { type Flow, methodOf } from "../../services/flows/flow.ts";
import { isWrite, type Replayed } from "../../services/probe/looked.ts";

const STAMP = /(?:^|, )written by try \(([\da-f]{8})\)$/;

export class FlowsFile {
  readonly file: string;
  /** Recorded or edited by the user. */
  readonly own: readonly Flow[];
  readonly #all: readonly Flow[];

  /** Throws UsageError if the file is malformed. */
  constructor(stem: string) {
    this.file = `${stem}.flows.json`;
    this.#all = fs.existsSync(this.file) ? readFlows(this.file) : [];
    this.own = this.#all.filter((flow) => STAMP.exec(flow.source ?? "")?.[1] !== checksum(flow));
  }

  /** A flow that was imported and then edited is not imported again. */
  newAmong(imported: readonly Flow[]): Flow[] {
    return imported.filter(({ name }) => !this.own.some((each) => each.name === name));
  }

  /** What the file is to hold. `replayed` begins with the user's own flows. A flow without a write is left out. */
  flowsAfter(replayed: readonly Replayed[]): Flow[] {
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

  /** Returns the lines to print. */
  write(flows: readonly Flow[]): string[] {
    if (JSON.stringify(flows) === JSON.stringify(this.#all)) return [];
    if (flows.length === 0) fs.rmSync(this.file);
    else writeWhole(this.file, flowsText(flows, "seedbed try"));
    return [`${flows.length === 0 ? "removed" : "wrote"} ${path.relative(process.cwd(), this.file)}`];
  }
}

function checksum({ steps }: Flow): string {
  return crc32(JSON.stringify(steps)).toString(16).padStart(8, "0");
}
