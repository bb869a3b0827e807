/**
 * Tracks the requests and replies of each client host, to determine whether it awaits a reply, and whether its last
 * reply reported a conflict. The traffic of a child process or thread counts as that of the host that has started it.
 */
import type { ConflictReader } from "../../servers/traffic.ts";
import type { EndpointStart } from "../../sim/net/endpoint.ts";
import type { Meter } from "../../sim/net/meter.ts";
import type { Run } from "../../run/run.ts";
import type { CallLog } from "./call-log.ts";
import { noteSend } from "./lost-calls.ts";

/** A connection that a participant has opened. Its bytes are buffered, and decoded only once a call has thrown. */
type Connection = {
  readonly undecoded: { readonly bytes: Buffer; readonly isOfClient: boolean }[];
  read?: ConflictReader | undefined;
  isConflict: boolean;
  askedUs: number;
  repliedUs: number;
};

type Sender = {
  sentUs: number;
  /** The time at which a server last wrote to this client host, or -1. */
  repliedUs: number;
  readonly connections: Map<string, Connection>;
  /** The connections on which this host awaits a reply, each with the time of the host's last write. */
  readonly unanswered: Map<string, number>;
};

export class Exchanges implements Meter {
  readonly #calls: CallLog;
  readonly #run: Run;
  readonly #senders: Map<string, Sender>;

  constructor(calls: CallLog) {
    this.#calls = calls;
    this.#run = calls.run;
    const newSender = (): Sender => ({ sentUs: -1, repliedUs: -1, connections: new Map(), unanswered: new Map() });
    this.#senders = new Map(calls.run.context.clients.map((host) => [host, newSender()]));
  }

  onDatagram(): void {
    this.#sent(this.#run.control.world.runningHost);
  }

  onConnect(): void {
    this.#sent(this.#run.control.world.runningHost);
  }

  onWrite({ state, host, peer, connection: number }: EndpointStart, bytes: Uint8Array): void {
    const { control } = this.#run;
    const isOfClient = state === "syn-sent";
    const [from, to] = isOfClient ? [host, peer] : [peer, host];
    const key = `${from.name} ${to.name} ${number}`;
    const client = this.#senders.get((from.root ?? from).name);
    this.#sent(host.name);
    if (client === undefined) return;
    if (isOfClient) client.unanswered.set(key, control.nowUs);
    else {
      client.unanswered.delete(key);
      client.repliedUs = control.nowUs;
    }
    // A fault excuses any later error, so there is no need to record bytes for the detection of conflicts.
    if (!this.#calls.isFaultFree) return;
    const connection = client.connections.get(key) ?? { undecoded: [], isConflict: false, askedUs: -1, repliedUs: -1 };
    client.connections.set(key, connection);
    connection.undecoded.push({ bytes: Buffer.from(bytes), isOfClient });
    connection[isOfClient ? "askedUs" : "repliedUs"] = control.nowUs;
  }

  /**
   * Returns when a participant last sent anything, and when it last wrote a request that has had no reply. Each is -1
   * if there is no such time.
   */
  latestOf(host: string): { readonly sentUs: number; readonly unansweredUs: number } {
    const { sentUs = -1, unanswered } = this.#senders.get(host) ?? {};
    return { sentUs, unansweredUs: Math.max(-1, ...(unanswered?.values() ?? [])) };
  }

  /**
   * True if every request of a participant had its reply by `timeUs`. Only stream writes count as replies, never
   * datagrams.
   */
  wasAnsweredBy(host: string, timeUs: number): boolean {
    const sender = this.#senders.get(host);
    return sender?.unanswered.size === 0 && sender.sentUs < sender.repliedUs && sender.repliedUs <= timeUs;
  }

  /**
   * Returns the latest reply since `sinceUs` that reported a conflict and is still the last reply on its connection, or
   * null. `isFollowed` is true if the participant has since sent a request on another connection and got a reply.
   */
  conflictSince(host: string, sinceUs: number): { readonly timeUs: number; readonly isFollowed: boolean } | null {
    const all = [...(this.#senders.get(host)?.connections.values() ?? [])];
    const conflicts = all.filter((connection) => connection.repliedUs >= sinceUs && this.#isConflict(connection));
    if (conflicts.length === 0) return null;
    const timeUs = Math.max(...conflicts.map(({ repliedUs }) => repliedUs));
    return { timeUs, isFollowed: all.some(({ askedUs, repliedUs }) => askedUs > timeUs && repliedUs > askedUs) };
  }

  #isConflict(connection: Connection): boolean {
    connection.read ??= this.#run.traffic.newConflictReader();
    for (const { bytes, isOfClient } of connection.undecoded.splice(0))
      connection.isConflict = connection.read?.(bytes, isOfClient) === true;
    return connection.isConflict;
  }

  #sent(host: string | null): void {
    const sender = host === null ? undefined : this.#senders.get(this.#run.control.host(host).root.name);
    if (sender === undefined) return;
    sender.sentUs = this.#run.control.nowUs;
    noteSend(this.#calls);
  }
}
