/** Carries out RabbitMQ's faults of nemesis/kinds/servers.ts, in one boot of the broker. */
import type { HostRandom } from "../../../sim/host.ts";
import type { Broker } from "./broker.ts";
import { REPLY_TO } from "./declarations.ts";
import { AmqpError } from "./errors.ts";
import type { Consumer } from "./queue.ts";

type Fault = { readonly kind: string; readonly perMillion: number };

/** RabbitMQ's documentation expects a few hundred milliseconds under load. */
const CONFIRM_DELAY_US_MAX = 400_000;

export class Faults {
  /** The kinds that would have had an effect so far. */
  readonly kinds: string[] = ["rabbitmq-close"];
  readonly #broker: Broker;
  readonly #random: HostRandom;
  /** The active faults that delay confirms, each with what reports its effect. */
  readonly #delays: Map<Fault, () => void> = new Map();

  constructor(broker: Broker, random: HostRandom) {
    this.#broker = broker;
    this.#random = random;
  }

  /** Returns what heals the fault, if it lasts. */
  begin(fault: Fault, onEffect: () => void): (() => void) | undefined {
    if (fault.kind === "rabbitmq-late-confirms") {
      this.#delays.set(fault, onEffect);
      return () => void this.#delays.delete(fault);
    }
    const strikes = this.#strikesOf(fault);
    if (strikes.length === 0) return undefined;
    onEffect();
    this.#random.pick(strikes)();
    this.#broker.settle();
    return undefined;
  }

  /** To be called for each confirm. */
  confirmDelayUs(): number {
    this.#offer("rabbitmq-late-confirms");
    const [, onEffect] = [...this.#delays].find(([{ perMillion }]) => this.#random.chance(perMillion)) ?? [];
    onEffect?.();
    return onEffect === undefined ? 0 : this.#random.between(1, CONFIRM_DELAY_US_MAX);
  }

  onConsumer(consumer: Consumer): void {
    if (canBeCancelled(consumer)) this.#offer("rabbitmq-cancel");
  }

  #offer(kind: string): void {
    if (!this.kinds.includes(kind)) this.kinds.push(kind);
  }

  /** One for each connection or consumer that the fault can hit. */
  #strikesOf({ kind }: Fault): (() => void)[] {
    const open = [...this.#broker.connections].filter(({ isOpen }) => isOpen);
    if (kind === "rabbitmq-close")
      return open.map((each) => () => each.fail(new AmqpError("CONNECTION_FORCED", "Closed via management plugin")));
    if (kind !== "rabbitmq-cancel") return [];
    const channels = open.flatMap(({ channels }) => [...channels.values()]);
    const consumers = channels.flatMap(({ deliveries }) => [...deliveries.consumers.values()]);
    return consumers.filter(canBeCancelled).map(({ cancel }) => cancel);
  }
}

/** An exclusive queue is on its consumer's node, so the two fail together. */
function canBeCancelled({ queue, isNotified }: Consumer): boolean {
  return isNotified && queue.owner === null && !queue.name.startsWith(REPLY_TO);
}
