/** What each host has sent and been sent: whether it awaits a reply, and whether its last reply was a conflict. */
import type { ConflictReader } from "../../servers/traffic.ts";
import type { EndpointStart } from "../../sim/net/endpoint.ts";
import type { Meter } from "../../sim/net/meter.ts";
import type { Run } from "../run.ts";

/** A connection that a participant has opened. Its writes are decoded only once a call has thrown. */
type Connection = {
  readonly undecoded: { readonly bytes: Buffer; readonly isOfClient: boolean }[];
  read?: ConflictReader | undefined;
  isConflict: boolean;
  repliedUs: number;
};

type Sender = {
  sentUs: number;
  readonly connections: Map<string, Connection>;
  /** The connections on which the host was the last to write, with the time of that write. */
  readonly unanswered: Map<string, number>;
};

export class Exchanges implements Meter {
  readonly #run: Run;
  readonly #senders: Map<string, Sender>;

  constructor(run: Run) {
    this.#run = run;
    const newSender = (): Sender => ({ sentUs: -1, connections: new Map(), unanswered: new Map() });
    this.#senders = new Map(run.context.clients.map((host) => [host, newSender()]));
  }

  onDatagram(): void {
    this.#sent(this.#run.control.world.runningHost);
  }

  onConnect(): void {
    this.#sent(this.#run.control.world.runningHost);
  }

  onWrite({ state, host, peer, connection: number }: EndpointStart, bytes: Uint8Array): void {
    const { control, calls } = this.#run;
    const isOfClient = state === "syn-sent";
    const key = `${isOfClient ? peer.name : host.name} ${number}`;
    const client = this.#senders.get(isOfClient ? host.name : peer.name);
    this.#sent(host.name);
    if (client === undefined) return;
    if (isOfClient) client.unanswered.set(key, control.nowUs);
    else client.unanswered.delete(key);
    // After a fault, no error needs this excuse.
    if (!calls.isCalm) return;
    const connection = client.connections.get(key) ?? { undecoded: [], isConflict: false, repliedUs: -1 };
    client.connections.set(key, connection);
    connection.undecoded.push({ bytes: Buffer.from(bytes), isOfClient });
    if (!isOfClient) connection.repliedUs = control.nowUs;
  }

  /** When a participant last sent anything, and when it last wrote a request that has had no reply; or -1. */
  latestOf(host: string): { readonly sentUs: number; readonly unansweredUs: number } {
    const { sentUs = -1, unanswered } = this.#senders.get(host) ?? {};
    return { sentUs, unansweredUs: Math.max(-1, ...(unanswered?.values() ?? [])) };
  }

  /** Whether the last reply on a connection of this participant came since this time, and reported a conflict. */
  hasConflictSince(host: string, sinceUs: number): boolean {
    return [...(this.#senders.get(host)?.connections.values() ?? [])].some((connection) => {
      if (connection.repliedUs < sinceUs) return false;
      connection.read ??= this.#run.traffic.newConflictReader();
      for (const { bytes, isOfClient } of connection.undecoded.splice(0))
        connection.isConflict = connection.read?.(bytes, isOfClient) === true;
      return connection.isConflict;
    });
  }

  #sent(host: string | null): void {
    const sender = this.#senders.get(host ?? "");
    if (sender !== undefined) sender.sentUs = this.#run.control.nowUs;
  }
}
