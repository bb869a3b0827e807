/**
 * The state machine of one replica. It applies committed commands to the range's state, and publishes them as
 * observations.
 */
import type { RangeStateRecord, RangeStepRecord } from "../../checkers/ranges/record.ts";
import { concatenate } from "../kit/bytes.ts";
import { crc32 } from "../kit/checksum.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { decode, encode } from "../kit/shape.ts";
import type { Entry } from "../raft/message.ts";
import type { StateMachine } from "../raft/state-machine.ts";
import { COMMAND, type Command, type Step, type Write } from "./command.ts";
import type { NodeContext } from "./context.ts";
import { breakInvariant, flawOfStep } from "./invariants.ts";
import { serviceSpan } from "./keys.ts";
import { ServiceRows } from "./sorted-rows.ts";
import type { RangeState } from "./state.ts";
import { applyStep } from "./steps.ts";

/** The result of applying a command: for a write, the service's response. Null if the command had no effect. */
export type Outcome = { readonly response: unknown } | null;

export class RangeMachine implements StateMachine {
  /** The range's replicated state. Null until the replica has loaded or received its first snapshot. */
  state: RangeState | null = null;
  readonly #context: NodeContext;
  readonly #onApplied: (entry: Entry, outcome: Outcome) => void;

  constructor(context: NodeContext, onApplied: (entry: Entry, outcome: Outcome) => void) {
    this.#context = context;
    this.#onApplied = onApplied;
  }

  apply(entry: Entry): number {
    const state = this.state!;
    const command = decode(COMMAND, entry.data);
    const { action, lease, generation, timestamp } = command;
    if (entry.index <= state.index) return this.#break(`entry ${entry.index} is applied after ${state.index}`) ?? 0;
    state.index = entry.index;
    this.#context.clock.update(timestamp);
    let outcome: Outcome = null;
    if (lease !== state.lease.sequence || generation !== state.descriptor.generation)
      this.#context.host.mark("ranges.command-outdated");
    else outcome = action.kind === "write" ? this.#write(state, command, action) : this.#step(state, command, action);
    this.#reportState(state);
    this.#onApplied(entry, outcome);
    return outcome === null ? 0 : state.rows.bytes + 1;
  }

  snapshot(): readonly Uint8Array[] {
    return [this.#context.codec.encode(this.state!)];
  }

  restore(chunks: readonly Uint8Array[]): void {
    this.replace(this.#context.codec.decode(concatenate(chunks)));
  }

  replace(state: RangeState): void {
    this.state = state;
    this.#reportState(state);
  }

  checksum(): number {
    const state = this.state!;
    return crc32(this.#context.codec.encode({ ...state, rows: state.rows.copy ?? state.rows }));
  }

  #write(state: RangeState, { lease, generation, timestamp }: Command, write: Write): Outcome {
    const { host, services, writes } = this.#context;
    const { descriptor, results, index } = state;
    const { call } = write;
    const service = services.get(write.service);
    if (service === undefined) throw new DecodeError(0, `this node has no service ${write.service}.`);
    if (state.freeze !== null) return null;
    if (call !== null && (results.responseTo(call.id) !== undefined || call.issued <= results.horizon)) return null;
    const rows = new ServiceRows(state, service);
    const range = descriptor.id;
    const at = { range, index, bounds: serviceSpan(service.prefix, descriptor), timestamp, host };
    const response: unknown = service.apply(rows, decode(service.command, write.body), at);
    if (call !== null)
      results.add({ id: call.id, key: call.key, issued: call.issued, response: encode(service.response, response) });
    if (writes.hasSubscribers) {
      const request = call?.id ?? null;
      writes.publish({ host: host.name, range, generation, lease, index, keys: rows.written, timestamp, request });
    }
    return { response };
  }

  #step(state: RangeState, { timestamp }: Command, action: Step): Outcome {
    const { host, codec } = this.#context;
    const before = {
      descriptor: state.descriptor,
      lease: state.lease,
      floor: state.floor,
      nextMember: state.nextMember,
    };
    const step = applyStep(state, action, timestamp, codec);
    const flaw = flawOfStep(before, state);
    if (flaw !== null) return this.#break(`after the step "${action.kind}" at index ${state.index}, ${flaw}`);
    if (step === null) {
      host.mark("ranges.step-refused");
      return null;
    }
    const { index, descriptor, lease, floor } = state;
    host.observe("ranges.step", (): RangeStepRecord => ({ ...step, host: host.name, index, descriptor, lease, floor }));
    return { response: null };
  }

  #break(flaw: string): null {
    breakInvariant(this.#context.host, `Range ${this.state!.descriptor.id}: ${flaw}.`);
    return null;
  }

  #reportState(state: RangeState): void {
    const { descriptor, index } = state;
    const { host, states } = this.#context;
    if (!states.hasSubscribers) return;
    const checksum = (): number => this.checksum();
    states.publish({ host: host.name, range: descriptor.id, index, checksum, state } satisfies RangeStateRecord);
  }
}
