/**
 * Maps a run to a behaviour of tla/specs/ranges/Ranges.tla. A command becomes a step when the first replica applies it.
 * The specification's `descriptors` are compared with those that the replicas report. Its other variables are ghost
 * variables, which are computed but not observed.
 */
import { AppliedCommands } from "../../checkers/ranges/applied-commands.ts";
import type {
  DescriptorRecord,
  RangeReadRecord,
  RangeReplicaRecord,
  RangeStepRecord,
  RangeWriteRecord,
} from "../../checkers/ranges/record.ts";
import { listenTo } from "../../run/monitors.ts";
import type { ScenarioContext, Specification } from "../../run/scenario.ts";
import type { Bytes } from "../../systems/kit/byte-string.ts";
import { DATA_START } from "../../systems/ranges/descriptor.ts";
import type { Observation, PlainValue } from "../../tla/index.ts";
import { actionEvents } from "../action-events.ts";
import { keyValue, spanValue } from "./specification-keys.ts";

type Records = {
  readonly "ranges.step": RangeStepRecord;
  readonly "ranges.read": RangeReadRecord;
  readonly "ranges.write": RangeWriteRecord;
  readonly "ranges.replica": RangeReplicaRecord;
};

const LEASE_ACTIONS = ["Acquire", "Extend", "Release", "Read", "Write"];
const RESHAPING_ACTIONS = ["Create", "Split", "Found", "DropChild", "Freeze", "Merge", "Thaw", "Retire"];

/**
 * Returns the TLA+ specification against which runs of the range store are validated. `splitsOf` must return the nodes'
 * `initialSplits`, in ascending order.
 */
export function rangesSpecification(splitsOf: (context: ScenarioContext) => readonly Bytes[]): Specification {
  return {
    folder: "ranges",
    module: "Ranges",
    config: () => "INIT Init\nNEXT Init\nINVARIANTS Tiling NothingIsLost FloorsCoverReads",
    mapping: {
      events: actionEvents([...LEASE_ACTIONS, ...RESHAPING_ACTIONS]),
      unobserved: "unchanged",
      ghosts: ["ranges", "offers", "tenures"],
      invariantsEvery: 256,
      predicateEvery: 16,
    },
    isBatched: true,
    observe: (control, context, tell) => {
      const reader = new StepReader(tell, [...new Set(["", DATA_START, ...splitsOf(context)])]);
      listenTo<Records>(control, {
        "ranges.step": (record) => reader.step(record),
        "ranges.read": ({ range, generation, lease, spans, timestamp }) =>
          tell({ event: "Read", args: [[range, generation, lease], new Set(spans.map(spanValue)), timestamp] }),
        "ranges.write": (record) => reader.write(record),
        "ranges.replica": (record) => reader.replica(record),
      });
    },
  };
}

class StepReader {
  readonly #tell: (observation: Observation) => void;
  readonly #descriptors: Map<number, PlainValue> = new Map();
  readonly #commands: AppliedCommands = new AppliedCommands();
  readonly #unfounded: Set<number> = new Set();

  constructor(tell: (observation: Observation) => void, starts: readonly Bytes[]) {
    this.#tell = tell;
    tell({ event: "start" });
    const first = starts.map((start, i) => ({ id: i + 1, start, end: starts[i + 1] ?? null, generation: 1 }));
    this.#reshape("Create", [[...starts, null].map(keyValue)], first);
  }

  step(record: RangeStepRecord): void {
    const { descriptor, lease, floor } = record;
    const { id } = descriptor;
    if (!this.#commands.isNew(id, record.index)) return;
    if (record.kind === "acquire") this.#tell({ event: "Acquire", args: [id, lease.start, lease.expiration, floor] });
    else if (record.kind === "extend") this.#tell({ event: "Extend", args: [id, lease.expiration] });
    else if (record.kind === "release") this.#tell({ event: "Release", args: [id, lease.expiration, floor] });
    else if (record.kind === "founded") this.#tell({ event: "DropChild", args: [id] });
    else if (record.kind === "thaw") this.#reshape("Thaw", [id], [descriptor]);
    else if (record.kind === "merge") this.#reshape("Merge", [id, record.right.id, floor], [descriptor]);
    else if (record.kind === "freeze")
      this.#reshape("Freeze", [id, record.left, record.leftGeneration, floor], [descriptor]);
    else if (record.kind === "split") {
      const { right } = record;
      this.#unfounded.add(right.id);
      this.#reshape("Split", [id, keyValue(right.start), right.id, floor], [descriptor, right]);
    }
  }

  write({ range, generation, lease, index, keys }: RangeWriteRecord): void {
    if (this.#commands.isNew(range, index))
      this.#tell({ event: "Write", args: [[range, generation, lease], new Set(keys.map(keyValue))] });
  }

  replica({ kind, descriptor: { id } }: RangeReplicaRecord): void {
    if (kind === "founded" && this.#unfounded.delete(id)) this.#tell({ event: "Found", args: [id] });
    if (kind === "retired") this.#tell({ event: "Retire", args: [id] });
  }

  #reshape(event: string, args: PlainValue[], after: readonly Omit<DescriptorRecord, "revision" | "members">[]): void {
    for (const descriptor of after)
      this.#descriptors.set(descriptor.id, { ...spanValue(descriptor), generation: descriptor.generation });
    this.#tell({ event, args, changes: [{ variable: "descriptors", value: new Map(this.#descriptors) }] });
  }
}
