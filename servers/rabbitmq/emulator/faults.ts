/** Carries out RabbitMQ's faults of nemesis/kinds/servers.ts, in one boot of the broker. */
import type { HostRandom } from "../../../sim/host.ts";
import type { Broker } from "./broker.ts";
import type { Connection } from "./connection.ts";
import { REPLY_TO } from "./declarations.ts";
import { AmqpError } from "./errors.ts";
import type { Consumer } from "./queue.ts";

type Fault = { readonly kind: string; readonly perMillion: number };

/** RabbitMQ's documentation expects a few hundred milliseconds under load. */
const CONFIRM_DELAY_US_MAX = 400_000;
/** How long a client may hold a delivery before a fault strikes it. */
const HOLD_US = { min: 10_000, max: 250_000 };

export class Faults {
  /** The kinds that would have had an effect so far. */
  readonly kinds: string[] = ["rabbitmq-close"];
  readonly #broker: Broker;
  readonly #random: HostRandom;
  /** Each with what reports its effect. */
  readonly #active: Map<Fault, () => void> = new Map();

  constructor(broker: Broker, random: HostRandom) {
    this.#broker = broker;
    this.#random = random;
  }

  /** Returns what heals the fault. */
  begin(fault: Fault, onEffect: () => void): () => void {
    this.#active.set(fault, onEffect);
    this.#strike(fault, [...this.#broker.connections]);
    this.#broker.settle();
    return () => void this.#active.delete(fault);
  }

  /** To be called for each confirm. */
  confirmDelayUs(): number {
    this.#offer("rabbitmq-late-confirms");
    const fault = this.#draw(["rabbitmq-late-confirms"]);
    if (fault === undefined) return 0;
    this.#active.get(fault)!();
    return this.#random.between(1, CONFIRM_DELAY_US_MAX);
  }

  onConsumer(consumer: Consumer): void {
    if (canBeCancelled(consumer)) this.#offer("rabbitmq-cancel");
  }

  /** Clients mostly fail in the middle of their work, which a random moment seldom hits. */
  onDelivery(connection: Connection, isHeld: () => boolean): void {
    const fault = this.#draw(["rabbitmq-close", "rabbitmq-cancel"]);
    if (fault === undefined) return;
    this.#broker.after(this.#random.between(HOLD_US.min, HOLD_US.max), () => {
      if (this.#active.has(fault) && isHeld()) this.#strike(fault, [connection]);
    });
  }

  #strike(fault: Fault, among: readonly Connection[]): void {
    const strikes = among.flatMap((connection) => strikesOn(connection, fault));
    if (strikes.length === 0) return;
    this.#active.get(fault)!();
    this.#random.pick(strikes)();
  }

  #draw(kinds: readonly string[]): Fault | undefined {
    return [...this.#active.keys()].find(
      ({ kind, perMillion }) => kinds.includes(kind) && this.#random.chance(perMillion),
    );
  }

  #offer(kind: string): void {
    if (!this.kinds.includes(kind)) this.kinds.push(kind);
  }
}

/** The ways in which the fault can hit this connection. */
function strikesOn(connection: Connection, { kind }: Fault): (() => void)[] {
  if (kind === "rabbitmq-close" && connection.isOpen)
    return [() => connection.fail(new AmqpError("CONNECTION_FORCED", "Closed via management plugin"))];
  if (kind !== "rabbitmq-cancel") return [];
  const consumers = [...connection.channels.values()].flatMap(({ deliveries }) => [...deliveries.consumers.values()]);
  return consumers.filter(canBeCancelled).map(({ cancel }) => cancel);
}

/** An exclusive queue is on its consumer's node, so the two fail together. */
function canBeCancelled({ queue, isNotified }: Consumer): boolean {
  return isNotified && queue.owner === null && !queue.name.startsWith(REPLY_TO);
}
