/** What the workload driver needs of the place where clients run. The simulator implements it here, live runs in run/live. */
import type { HistoryEvent, PlainJson } from "../../checkers/history.ts";
import type { Control } from "../../sim/control.ts";
import { hashWords } from "../../sim/hash.ts";
import type { EventKind } from "../../sim/kernel.ts";
import type { CallOrder } from "./call-order.ts";

export type Assignment = {
  /** An operation is tried again until it is `ok`. */
  readonly mustSucceed: boolean;
  /** For the final operations, whose pauses are kept in full, and shortened only for a retry. */
  readonly deadlineUs?: number | undefined;
  /** A pause from the phase before is cut short if it would end after this time. */
  readonly beginByUs?: number | undefined;
  /** The deadline for retries that back off. */
  readonly backOffUntilUs?: number | undefined;
};

export type ClientStage = {
  /** The one clock of the history. */
  nowUs(): number;
  /** Calls `invoke` on a client's host after at least this time, unless the host goes down. */
  schedule(host: string, afterUs: number, invoke: () => void): void;
  /** Returns a function that reports an uncaught error of the host's current boot. */
  uncaughtOf(host: string): (error: unknown) => void;
  /** Returns a function that says whether a fault has ended the host's current boot at a command or in code. */
  interruptionOf?(host: string): () => boolean;
  /** If a pause has begun inside the running callback, returns true, and calls `again` after that pause. */
  defers?(host: string, again: () => void): boolean;
  isDown?(host: string): boolean;
  /** Lengthens the pause before an operation is tried again. */
  retryUsMin?(): number;
  /** Called for each event of the history. `result` is what the client reported. */
  record(host: string, event: HistoryEvent, result: PlainJson | undefined): void;
};

const RETRY_PAUSE_US = 20_000;
/** A client may need many attempts to go through its servers, or a pool of dead connections. */
const PROMPT_RETRIES = 50;

/** With a deadline, the pause grows. It shrinks again before that, so that a recovery just in time still counts. */
export function retryPauseUs(stage: ClientStage, retries: number, deadlineUs: number | undefined): number {
  const excess = deadlineUs === undefined ? 0 : Math.max(0, retries - PROMPT_RETRIES);
  const backOffUs = Math.min(excess * excess * 1_000, Math.floor(Math.abs((deadlineUs ?? 0) - stage.nowUs()) / 4));
  return Math.max(RETRY_PAUSE_US, backOffUs, stage.retryUsMin?.() ?? 0);
}

const INVOKE: EventKind = { name: "client.invoke", sync: false, run: (invoke: () => void) => invoke() };

export function simulatedClients(control: Control, order: CallOrder | null = null): ClientStage {
  const { world } = control;
  return {
    nowUs: () => world.nowUs,
    schedule: (host, afterUs, invoke) => {
      const owner = control.host(host).incarnation;
      if (owner === null) return;
      const id = world.at(world.nowUs + afterUs, { owner, kind: INVOKE, a: invoke });
      // The next call is no effect of the one before it.
      order?.dropped(id);
    },
    isDown: (host) => control.stateOf(host) === "down",
    uncaughtOf: (host) => {
      const { incarnation } = control.host(host);
      return (error) => {
        if (incarnation !== null) world.uncaught(incarnation, error);
      };
    },
    interruptionOf: (host) => {
      const { incarnation } = control.host(host);
      return () => (world.config.hasCommandPoints || world.config.hasCodePoints) && incarnation?.isAlive === false;
    },
    defers: (host, again) => {
      const owner = world.config.hasCodePoints ? control.host(host).incarnation : null;
      if (owner?.deferred) world.at(world.nowUs, { owner, kind: INVOKE, a: again });
      return owner?.deferred !== undefined;
    },
    record: (host, event, result) => {
      const { process, type, f, key, value } = event;
      order?.recorded(host, event);
      world.note(process);
      world.note(hashWords([type, f, key ?? "", jsonOf(value), jsonOf(result)]));
      if (!world.isTracing) return;
      const { index: _index, timeUs: _timeUs, ...data } = event;
      world.trace(`client.${type}`, host, data);
    },
  };
}

/** Most values are absent or numbers, and JSON.stringify is a call out of compiled code. */
function jsonOf(value: PlainJson | undefined): string {
  return value === null || value === undefined || Number.isFinite(value) ? `${value}` : JSON.stringify(value);
}
