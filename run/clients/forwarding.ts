/**
 * Moves operations between clients. An operation that one client refuses is forwarded to its peers, at most once to
 * each, until a peer accepts it.
 */
import type { ClientStage } from "./client-stage.ts";
import { type Call, hasRoom, isIdle, processOf, type Slot } from "./slot.ts";

type Start = (slot: Slot, call: Omit<Call, "record" | "phase">, isInterrupted: () => boolean) => void;

export function forward(stage: ClientStage, slots: readonly Slot[], call: Call, start: Start): void {
  const from = slots[call.process % slots.length]!;
  const { peers = [], renew } = from.client?.load ?? {};
  // Do not forward in a script, which chooses its clients, or after healing, when each client has its own operations.
  if (call.onEnd !== undefined || from.mustSucceed || call.phase !== from.phase) return;
  const refusers = [...(call.refusers ?? []), from];
  const others = slots.filter((it) => peers.includes(it.host) && !refusers.includes(it) && !stage.isDown?.(it.host));
  // Rotate among the peers with the shortest queues, so that both an old and a new leader get work, and no operation
  // queues behind a call that hangs.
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
  // A concurrent operation starts at once, so that a burst remains concurrent. Any other waits for free capacity.
  stage.schedule(to.host, 0, () => (operation.isConcurrent || hasRoom(to) ? begin() : void to.waiting.push(begin)));
}

/** Moves the operations that one client has not completed to the end of another's queue. */
export function handOver(from: Slot, to: Slot, wake: (slot: Slot) => void): void {
  const left = from.queue.slice(Math.max(0, from.next - from.outstanding.size));
  if (left.length === 0) return;
  const wasIdle = isIdle(to);
  from.queue = [];
  from.next = 0;
  to.queue = [...to.queue, ...left.map((each) => ({ ...each, process: to.place }))];
  if (wasIdle) wake(to);
}

/** Starts the calls that are queued for this client, up to its limit of concurrent calls. */
export function resume(stage: ClientStage, slot: Slot): void {
  if (slot.waiting.length === 0) return;
  stage.schedule(slot.host, 0, () => {
    while (slot.waiting.length > 0 && hasRoom(slot)) slot.waiting.shift()!();
  });
}
