/** A client that sends single frames, to the emulator or to the real broker, and lists what each step causes. */
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import { type Field, integerOf, type Table, uint } from "../../servers/rabbitmq/fields.ts";
import { contentFrames, FRAME, frameAt, methodFrame, PROTOCOL_HEADER } from "../../servers/rabbitmq/frames.ts";
import { decodeHeader, decodeMethod } from "../../servers/rabbitmq/methods.ts";
import { rabbitmq } from "../../servers/rabbitmq/program.ts";

/** How a session reaches its broker. `until` resolves once the condition holds, or after a limit. */
export type Wire = {
  connect(onData: (bytes: Uint8Array) => void, onEnd: () => void): Promise<{ write(bytes: Buffer): void; end(): void }>;
  sleep(ms: number): Promise<void>;
  until(condition: () => boolean): Promise<void>;
};

const CENSUS_CHANNEL = 100;
const BARRIER = "barrier";

export function tableOf(values: object = {}): Table {
  const fieldOf = (value): Field => {
    if (typeof value === "number") return { type: "I", value: uint(value >>> 0, 4) };
    if (typeof value === "bigint") return { type: "l", value: uint(Number(value), 8) };
    if (typeof value === "boolean") return { type: "t", value: value ? "\x01" : "\0" };
    if (typeof value === "string") return { type: "S", value };
    return Array.isArray(value) ? { type: "A", value: value.map(fieldOf) } : { type: "F", value: tableOf(value) };
  };
  return Object.entries(values).map(([name, value]) => [name, fieldOf(value)]);
}

/** Without the order of tables, and without times. */
function plain({ type, value }: Field) {
  if (type === "A") return value.map(plain);
  if (type === "F") return Object.fromEntries(value.map(([name, field]) => [name, plain(field)]).sort());
  return type === "T" ? "(time)" : type === "S" ? value : `${integerOf({ type, value }) ?? value} (${type})`;
}

/** The frames of a method. `body` and `properties` are those of a publish. */
export function framesOf(channel: number, name, { body, properties = {}, arguments: table, ...values } = {}): string {
  const method = methodFrame(channel, name, { ...values, arguments: tableOf(table) });
  const headers = properties.headers && { headers: tableOf(properties.headers) };
  return body === undefined
    ? method
    : method + contentFrames(channel, { body, properties: { ...properties, ...headers } });
}

export class Client {
  /** What has arrived and has not been taken. */
  events = [];
  readonly channels = new Set<number>();
  /** The properties of the latest message. */
  received = {};
  isOpen = false;
  isEnded = false;
  heartbeats = 0;
  socket;
  #input = Buffer.alloc(0);
  #partial = null;

  static async connect(wire: Wire): Promise<Client> {
    const client = new Client();
    const onEnd = () => {
      Object.assign(client, { isEnded: true, isOpen: false }).channels.clear();
    };
    client.socket = await wire.connect((bytes) => client.#read(bytes), onEnd);
    return client;
  }

  static async open(wire: Wire, { heartbeat = 0, frameMax = 131_072, vhost = "/", isNotified = true } = {}) {
    const client = await Client.connect(wire);
    const peer = tableOf({ capabilities: { consumer_cancel_notify: isNotified } });
    for (const frames of [
      PROTOCOL_HEADER,
      methodFrame(0, "connection.start-ok", { peer, mechanism: "PLAIN", response: "\0guest\0guest", locale: "en_US" }),
      methodFrame(0, "connection.tune-ok", { channelMax: 2047, frameMax, heartbeat }) +
        methodFrame(0, "connection.open", { vhost }),
    ]) {
      client.write(frames);
      await wire.until(() => client.events.length > 0);
      client.isOpen = client.events.splice(0)[0].name === "connection.open-ok";
    }
    return client;
  }

  write(frames: string): void {
    if (!this.isEnded) this.socket.write(Buffer.from(frames, "latin1"));
  }

  /** Removes the events that match. */
  take(isMatch = (_event) => true) {
    const taken = this.events.filter(isMatch);
    this.events = this.events.filter((event) => !isMatch(event));
    return taken;
  }

  #read(bytes: Uint8Array): void {
    this.#input = Buffer.concat([this.#input, bytes]);
    if (this.#input.toString("latin1", 0, 8) === PROTOCOL_HEADER) this.events.push({ name: "header", channel: 0 });
    else
      for (let frame = frameAt(this.#input); frame !== undefined; frame = frameAt(this.#input)) {
        this.#input = this.#input.subarray(frame.length);
        if (frame.type === FRAME.heartbeat) this.heartbeats++;
        else this.#onFrame(frame);
      }
  }

  #onFrame({ type, channel, payload }): void {
    if (type === FRAME.method) this.#partial = { channel, ...decodeMethod(payload) };
    const event = this.#partial;
    if (type === FRAME.header) {
      const { size, properties } = decodeHeader(payload);
      const headers = properties.headers && { headers: plain({ type: "F", value: properties.headers }) };
      Object.assign(event, { size, properties: { ...properties, ...headers }, body: "" });
      this.received = properties;
    }
    if (type === FRAME.body) event.body += payload;
    if (type === FRAME.method ? /deliver|return|get-ok/.test(event.name) : event.body.length < event.size) return;
    this.events.push(event);
    if (event.name === "channel.open-ok" && channel !== CENSUS_CHANNEL) this.channels.add(channel);
    if (event.name.startsWith("channel.close")) this.channels.delete(channel);
    if (event.name.startsWith("connection.close")) Object.assign(this, { isOpen: false }).channels.clear();
    if (event.name.endsWith(".close")) this.write(methodFrame(channel, `${event.name}-ok`));
  }
}

export type Step = { readonly sent: string; readonly events: readonly object[]; readonly queues: object };

/** With `expected`, each step waits for as much as the same step of another session got, and then calls `compare`. */
export class Session {
  readonly clients: { [name: string]: Client } = {};
  readonly steps: Step[] = [];
  /** The queues whose messages and consumers are counted after each step. */
  readonly watched = new Set<string>();
  /** The fields of events that are not compared. */
  readonly ignored = new Set<string>();

  readonly wire: Wire;
  readonly expected: readonly Step[] | undefined;
  readonly compare: ((session: Session) => void) | undefined;

  constructor(wire: Wire, expected?: readonly Step[], compare?: (session: Session) => void) {
    this.wire = wire;
    this.expected = expected;
    this.compare = compare;
  }

  async open(name: string, options = {}): Promise<void> {
    this.clients[name] = await Client.open(this.wire, options);
  }

  /** `place` is a client and a channel, as "a1". Opens both if necessary. Returns the events. */
  async call(place: string, name: string, values = {}, waitMs = 0) {
    const [client, channel] = [place[0], Number(place.slice(1))];
    if (!this.clients[client]?.isOpen) await this.open(client);
    if (channel > 0 && !this.clients[client].channels.has(channel))
      await this.send(client, framesOf(channel, "channel.open"), `open ${place}`);
    // A barrier must not follow on this channel, even if the reply is slow.
    if (name === "channel.close") this.clients[client].channels.delete(channel);
    const sent = `${place} ${name} ${JSON.stringify(values, (_, it) => (typeof it === "bigint" ? `${it}` : it)).slice(0, 300)}`;
    return this.send(client, framesOf(channel, name, values), sent, waitMs);
  }

  async send(client: string, frames: string, sent: string, waitMs = 0) {
    this.clients[client].write(frames);
    await this.wire.sleep(waitMs);
    return this.observe(sent);
  }

  async observe(sent: string) {
    const expected = this.expected?.[this.steps.length];
    const all = Object.entries(this.clients);
    const isComplete = () =>
      all.reduce((sum, [, { events }]) => sum + events.length, 0) >= (expected?.events.length ?? 0);
    await this.wire.until(isComplete);
    await this.#barrier();
    let queues = await this.#census();
    for (let i = 0; i < 100 && expected && JSON.stringify(queues) !== JSON.stringify(expected.queues); i++) {
      await this.wire.sleep(i);
      queues = await this.#census();
    }
    await this.#barrier();
    // A channel's confirms, deliveries and replies come from different processes of the real broker.
    const keyOf = ({ at, name }) => `${at} ${name}`;
    const events = all
      .flatMap(([name, client]) => client.take().map(({ channel, ...event }) => ({ at: name + channel, ...event })))
      .sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : Number(keyOf(a) > keyOf(b))));
    const named = JSON.stringify(events).replace(/(amq\.(?:gen-|ctag-|rabbitmq\.reply-to\.))[^'"]+/g, "$1*");
    this.steps.push({ sent, events: JSON.parse(named), queues });
    this.compare?.(this);
    return this.steps.at(-1).events;
  }

  /** A round trip on each channel. */
  async #barrier(): Promise<void> {
    const isBarrier = ({ consumerTag }) => consumerTag === BARRIER;
    for (const client of Object.values(this.clients)) {
      for (const channel of client.channels)
        client.write(methodFrame(channel, "basic.cancel", { consumerTag: BARRIER }));
      const hasReplied = (channel) => client.events.some((event) => event.channel === channel && isBarrier(event));
      await this.wire.until(() => [...client.channels].every(hasReplied));
      client.take(isBarrier);
    }
  }

  /** Only its owner can count an exclusive queue.  */
  async #census(): Promise<object> {
    const counts = {};
    for (const queue of this.watched)
      for (const client of Object.values(this.clients).filter(({ isOpen }) => isOpen)) {
        const isOwn = ({ channel }) => channel === CENSUS_CHANNEL;
        const ask = async (name, values = {}) => {
          client.write(methodFrame(CENSUS_CHANNEL, name, values));
          await this.wire.until(() => client.events.some(isOwn));
          return client.take(isOwn)[0];
        };
        await ask("channel.open");
        const { code, messageCount, consumerCount } = await ask("queue.declare", { queue, passive: true });
        if (code === undefined) await ask("channel.close");
        const assumed = this.ignored.has("consumerCount") && this.expected?.[this.steps.length].queues[queue];
        counts[queue] =
          code ?? `${messageCount} messages, ${/(\d+) consumers/.exec(assumed)?.[1] ?? consumerCount} consumers`;
        if (code !== 405) break;
      }
    return counts;
  }
}

/** Runs a test on a client's host, next to the emulator on the host "rabbit". */
export function simulated<T>(test: (wire: Wire, control: Control) => Promise<T>, options = {}, seed = "1"): Promise<T> {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed, engine });
    let outcome: Promise<T> | undefined;
    const program = (host) => {
      const wire: Wire = {
        connect: (onData, onEnd) =>
          host.net.connect({ host: "rabbit", port: 5672 }, () => ({ onData, onEnd, onClose: onEnd })),
        sleep: (ms) => host.timers.sleep(1000 * (ms + 50)),
        until: async (condition) => {
          for (let ms = 1; ms < 10_000 && !condition(); ms *= 2) await host.timers.sleep(1000 * ms);
        },
      };
      const result = wire.sleep(0).then(() => test(wire, control));
      const end = () => {
        outcome = result;
      };
      result.then(end, end);
    };
    control.addHost({ name: "rabbit", program: rabbitmq({ allowsUnknownTags: true, ...options }) });
    control.addHost({ name: "client", program });
    for (const name of ["rabbit", "client"]) control.boot(name, true);
    while (outcome === undefined && control.nowUs < 1e11) await control.run(control.nowUs + 10_000_000);
    const [crash] = control.world.properties.uncaught;
    if (crash !== undefined || outcome === undefined) throw new Error(crash?.error ?? "The test has not ended.");
    return outcome;
  });
}

/** Ends the emulator's process, and boots it again. */
export async function restart(wire: Wire, control: Control, how: "stop" | "kill" | "powerLoss"): Promise<void> {
  control.after(0, () => control[how]("rabbit"));
  await wire.sleep(500);
  control.after(0, () => control.boot("rabbit"));
  await wire.sleep(500);
}
