/**
 * The interface between the workload driver and the environment in which clients run. This file implements it for the
 * simulator, and run/live implements it for real servers.
 */
import type { HistoryEvent, PlainJson } from "../../checkers/history.ts";
import type { Control } from "../../sim/control.ts";
import { hashWords } from "../../sim/hash.ts";
import type { EventKind } from "../../sim/kernel.ts";
import type { CallOrder } from "./call-order.ts";

export type Assignment = {
  /** If true, each operation is retried until it is `ok`. */
  readonly mustSucceed: boolean;
  /**
   * The deadline of the final operations; undefined in other phases. The pause before such an operation is kept in
   * full, and is shortened only for a retry that would otherwise come too late.
   */
  readonly deadlineUs?: number | undefined;
  /**
   * The time by which each client should begin. A client whose pause from the previous phase ends later is rescheduled.
   */
  readonly beginByUs?: number | undefined;
  /** If set, retries back off, with pauses that shrink again as this deadline approaches. */
  readonly backOffUntilUs?: number | undefined;
};

export type ClientStage = {
  /** Returns the current time on the single clock that timestamps the history. */
  nowUs(): number;
  /** Calls `invoke` on a client's host after at least `afterUs`, unless the host goes down first. */
  schedule(host: string, afterUs: number, invoke: () => void): void;
  /** Returns a function that reports an uncaught error of the host's current boot. */
  uncaughtOf(host: string): (error: unknown) => void;
  /**
   * Returns a function that tests whether the host's current boot was killed in the middle of an event, by a fault at a
   * command or at a point in its code.
   */
  interruptionOf?(host: string): () => boolean;
  /**
   * Returns true if the host cannot run now, and then calls `again` once it can. That is the case if a fault has paused
   * the host during the running callback, or if its thread on a shared machine is still blocked.
   */
  defers?(host: string, again: () => void): boolean;
  isDown?(host: string): boolean;
  /** Returns the minimum pause before an operation is retried. */
  retryUsMin?(): number;
  /** Called for each entry of the history. `result` is the result that the client reported, if any. */
  record(host: string, event: HistoryEvent, result: PlainJson | undefined): void;
};

const RETRY_PAUSE_US = 20_000;
/**
 * The number of retries before back-off begins. A client may need many attempts to try all its servers, or to drain a
 * pool of dead connections.
 */
const PROMPT_RETRIES = 50;

/**
 * Returns the pause before a retry. With a deadline, the pause grows with the number of retries, but shrinks again near
 * the deadline, so that a recovery just in time still counts.
 */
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
      // Break the causal chain: the next call is not an effect of the previous call.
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
      const owner = control.host(host).incarnation;
      if (owner === null) return false;
      if (owner.holds?.(() => world.at(world.nowUs, { owner, kind: INVOKE, a: again }))) return true;
      if (!world.config.hasCodePoints || owner.deferred === undefined) return false;
      world.at(world.nowUs, { owner, kind: INVOKE, a: again });
      return true;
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

/**
 * Like JSON.stringify, with a fast path for null, undefined and numbers. Those are the most common values, and
 * JSON.stringify is a slow call out of compiled code.
 */
function jsonOf(value: PlainJson | undefined): string {
  return value === null || value === undefined || Number.isFinite(value) ? `${value}` : JSON.stringify(value);
}
