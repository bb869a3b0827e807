/** Work that one client has refused goes to the others, each once, until one does not refuse it. */
import type { ClientStage } from "./client-stage.ts";
import { type Call, hasRoom, isIdle, processOf, type Slot } from "./slot.ts";

type Start = (slot: Slot, call: Omit<Call, "fate" | "phase">, isInterrupted: () => boolean) => void;

export function forward(stage: ClientStage, slots: readonly Slot[], call: Call, start: Start): void {
  const from = slots[call.process % slots.length]!;
  const { peers = [], renew } = from.client?.load ?? {};
  // A script chooses its clients, and after healing each client has operations of its own.
  if (call.onEnd !== undefined || from.mustSucceed || call.phase !== from.phase) return;
  const refusers = [...(call.refusers ?? []), from];
  const others = slots.filter((it) => peers.includes(it.host) && !refusers.includes(it) && !stage.isDown?.(it.host));
  // In turns, so that an old and a new leader both get work, but none queues behind a call that hangs.
  const shortest = others.filter((it) => others.every(({ waiting }) => it.waiting.length <= waiting.length));
  const to = shortest[from.forwarded++ % shortest.length];
  if (to === undefined) return;
  const { value } = call.operation;
  const operation = { ...call.operation, process: to.place, isShared: false, value: renew?.(value) ?? value };
  to.inbox.add(operation);
  const begin = (): void => {
    const isInterrupted = stage.interruptionOf?.(to.host) ?? (() => false);
    if (to.phase === call.phase && to.client !== null && to.inbox.delete(operation))
      start(to, { operation, process: processOf(to), arrival: "forwarded", refusers }, isInterrupted);
  };
  // A burst stays a burst.
  stage.schedule(to.host, 0, () => (operation.isConcurrent || hasRoom(to) ? begin() : void to.waiting.push(begin)));
}

/** Moves the operations that one client has not completed to the end of another's queue. */
export function handOver(from: Slot, to: Slot, wake: (slot: Slot) => void): void {
  const left = from.queue.slice(Math.max(0, from.next - from.outstanding.size));
  if (left.length === 0) return;
  const wasIdle = isIdle(to);
  from.queue = [];
  to.queue = [...to.queue, ...left.map((each) => ({ ...each, process: to.place }))];
  if (wasIdle) wake(to);
}

/** Starts the calls that wait for this client, as far as it has room. */
export function resume(stage: ClientStage, slot: Slot): void {
  if (slot.waiting.length === 0) return;
  stage.schedule(slot.host, 0, () => {
    while (slot.waiting.length > 0 && hasRoom(slot)) slot.waiting.shift()!();
  });
}
