/**
 * The messages in the broker's queues, for episodes. AMQP can neither list queues nor read them unchanged, so the broker
 * of an application has a port for this store, on which each request and reply is a line of JSON.
 */
import type { Collection } from "../../checkers/states/state.ts";
import type { Host } from "../../sim/host.ts";
import type { ServerNode } from "../kind.ts";
import { Line } from "../kit/line.ts";
import { ROWS_MAX, type Snapshot, type Store, type StoreContext, StoreError, valueIn } from "../store.ts";
import type { QueueDefinition } from "./emulator/arguments.ts";
import type { Broker } from "./emulator/broker.ts";
import type { Entry } from "./emulator/queue.ts";
import { decoded, fieldIn } from "./fields.ts";

type Contents = {
  readonly vhost: string;
  readonly definition: QueueDefinition;
  /** The delivered ones first. */
  readonly entries: readonly Entry[];
  readonly delivered: readonly number[];
  readonly isConsumed: boolean;
};
type Report = { readonly queues: readonly Contents[]; readonly deadEnds: readonly string[]; readonly nowMs: number };
type Queues = Snapshot & Report;

const STORE_PORT = 25_672;

/** A request is a report to restore, or null. The reply is the report after that. */
export function serveStore(host: Host, broker: Broker): void {
  host.net.listen(STORE_PORT, (socket) => {
    let request = "";
    const onData = async (bytes: Uint8Array): Promise<void> => {
      request += Buffer.from(bytes).toString("latin1");
      if (!request.endsWith("\n")) return;
      const wanted: Report | null = JSON.parse(request);
      request = "";
      while (!broker.isLoaded) await host.timers.sleep(1_000);
      if (wanted !== null) await restore(broker, wanted);
      socket.write(lineOf(reportOf(broker)));
    };
    return { onData };
  });
}

export class RabbitmqStore implements Store<Queues> {
  readonly #line: Line;
  readonly #onLeftOut: StoreContext["onLeftOut"];
  /** The queues that have ever had a consumer. The broker forgets that when it restarts. */
  readonly #consumed: Set<string> = new Set();

  constructor({ host, onLeftOut }: StoreContext, { address }: ServerNode) {
    this.#line = new Line(host, { ...address, port: STORE_PORT });
    this.#onLeftOut = onLeftOut;
  }

  async read(): Promise<Queues> {
    const report = await this.#ask(null);
    for (const exchange of report.deadEnds)
      this.#onLeftOut(`messages to ${decoded(exchange) || "the default exchange"} in RabbitMQ (they reach no queue)`);
    const collections = new Map<string, Collection>();
    for (const each of report.queues.map((queue) => this.#collectionOf(queue)))
      collections.set(each.name, { ...each, rows: [...(collections.get(each.name)?.rows ?? []), ...each.rows] });
    return { ...report, state: [...collections.values()] };
  }

  async restore({ queues, nowMs }: Queues): Promise<void> {
    await this.#ask({ queues, nowMs, deadEnds: [] });
  }

  /** Only the end of its connection takes a delivery back from a program. */
  needsBoot(wanted: Queues, now: Queues): boolean {
    const ids = new Set(wanted.queues.flatMap(({ entries }) => entries.map(({ id }) => id)));
    return now.queues.some(({ delivered }) => delivered.some((id) => !ids.has(id)));
  }

  /** What no program consumes is an output of the application. Other messages are work in progress. */
  #collectionOf({ vhost, definition, entries, isConsumed }: Contents): Collection {
    const name = decoded(vhost === "/" ? definition.queue : `${definition.queue} of ${vhost}`);
    if (entries.length > ROWS_MAX) throw new StoreError(`The queue ${name} has more than ${ROWS_MAX} messages.`);
    if (isConsumed) this.#consumed.add(name);
    const isTemporary = definition.exclusive || definition.autoDelete;
    const isDelayed = !this.#consumed.has(name) && !isTemporary;
    const isRetry =
      entries.some(({ expiresMs }) => expiresMs !== null) && fieldIn(definition.arguments, "x-dead-letter-exchange");
    if (isDelayed && !isRetry) {
      const rows = entries.map(({ message: { routingKey, body } }) => ({
        routingKey: decoded(routingKey),
        body: valueIn(decoded(body)),
      }));
      const isExpiring = entries.some(({ expiresMs }) => expiresMs !== null);
      return { name: `queue ${name}`, word: decoded(definition.queue), isExpiring, rows };
    }
    if (!isTemporary) this.#onLeftOut(`queue ${name} in RabbitMQ (only the number of unfinished messages counts)`);
    const rows = entries.map(() => ({ queue: isTemporary ? "(temporary)" : name }));
    return { name: `${isDelayed ? "delayed" : "unfinished"} messages`, isJobs: true, isDelayed, rows };
  }

  #ask(wanted: Report | null): Promise<Report> {
    return this.#line.ask(lineOf(wanted), (bytes) =>
      bytes.at(-1) === 10 ? (JSON.parse(bytes.toString("latin1")) as Report) : undefined,
    );
  }
}

function lineOf(report: Report | null): Buffer {
  return Buffer.from(`${JSON.stringify(report)}\n`, "latin1");
}

function reportOf(broker: Broker): Report {
  const vhosts = [...broker.vhosts.values()];
  const queues = vhosts.flatMap(({ name, queues }) =>
    [...queues.values()].map(({ definition, unacknowledged, ready, hasHadConsumer }) => ({
      vhost: name,
      definition,
      entries: [...unacknowledged, ...ready],
      delivered: [...unacknowledged].map(({ id }) => id),
      isConsumed: hasHadConsumer,
    })),
  );
  return { queues, deadEnds: vhosts.flatMap(({ deadEnds }) => [...deadEnds]), nowMs: broker.nowMs() };
}

/** Declarations stay, because running programs rely on theirs. Each message regains the time that it had left. */
async function restore(broker: Broker, { queues, nowMs }: Report): Promise<void> {
  for (const vhost of broker.vhosts.values()) {
    const own = queues.filter((each) => each.vhost === vhost.name);
    for (const { definition, entries } of own)
      if (entries.length > 0 && !definition.exclusive && !vhost.queues.has(definition.queue))
        vhost.addQueue(definition, null);
    for (const queue of vhost.queues.values()) {
      const wanted = own.find(({ definition }) => definition.queue === queue.name)?.entries ?? [];
      const delivered = new Set([...queue.unacknowledged].map(({ id }) => id));
      // The broker may not have noticed yet that the consumer is down.
      for (const entry of queue.unacknowledged) if (!wanted.some(({ id }) => id === entry.id)) queue.settle(entry);
      queue.purge();
      for (const entry of wanted.filter(({ id }) => !delivered.has(id)))
        queue.add({
          ...entry,
          id: broker.nextId(),
          expiresMs: entry.expiresMs && entry.expiresMs - nowMs + broker.nowMs(),
        });
    }
  }
  broker.settle();
  await broker.storage.sync();
}
