/**
 * The sync protocol on one connection between two devices. It is symmetric: each side sends its version vector, and
 * then the changes that the other lacks, in log order and one batch at a time. A batch is acknowledged once it is
 * saved. No sync state outlives the connection, so a device restored from a backup simply receives the missing changes
 * again.
 */
import type { Connection, ConnectionHandlers, Host, Timer } from "../../sim/host.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { StreamFrames, streamFrame } from "../kit/frame.ts";
import { seal, unseal, withVersion } from "../kit/sealed.ts";
import { BLOB, decode, FLAG, listOf, type Shape, struct, TEXT, UINT, union } from "../kit/shape.ts";
import { StorageError } from "../storage/store.ts";
import { CHANGE, FORMAT_VERSION } from "./change.ts";
import type { ChangeLog } from "./change-log.ts";

type Count = { readonly actor: string; readonly count: number };

export type Message =
  | { readonly kind: "hello"; readonly have: readonly Count[] }
  | { readonly kind: "batch"; readonly changes: readonly Uint8Array[]; readonly isLast: boolean }
  | { readonly kind: "saved" }
  | { readonly kind: "ping" };

export const MESSAGE: Shape<Message> = withVersion(
  FORMAT_VERSION,
  union<Message>({
    hello: { have: listOf(struct<Count>({ actor: TEXT, count: UINT })) },
    batch: { changes: listOf(BLOB), isLast: FLAG },
    saved: {},
    ping: {},
  }),
);

export type LinkOptions = {
  /** The interval between pings. The connection is closed after six intervals without a message from the peer. */
  readonly pingUs: number;
  /** Target size of a batch of changes. The change that reaches this size is the last of its batch. */
  readonly batchBytes: number;
  /** Called when the connection's sync status (`isSynced`) may have changed. */
  readonly onProgress: () => void;
  readonly onEnd: (reason: string) => void;
};

export type LinkHost = Pick<Host, "timers" | "mark" | "sometimes">;

export const SILENT_PINGS_MAX = 6;

export class Link {
  readonly connection: Connection;
  readonly handlers: ConnectionHandlers;
  readonly #host: LinkHost;
  readonly #log: ChangeLog;
  readonly #options: LinkOptions;
  readonly #frames: StreamFrames = new StreamFrames();
  /** The version vector of the changes that the peer is known to have. Null until its "hello" message arrives. */
  #theirs: Map<string, number> | null = null;
  /**
   * The number of log entries already sent to the peer, or skipped because the peer has them. -1 before the first
   * batch.
   */
  #offered = -1;
  #isWaiting = false;
  #isSaving = false;
  #hasAllOfPeer = false;
  #silentPings = 0;
  #timer: Timer;
  #hasEnded = false;

  constructor(host: LinkHost, log: ChangeLog, connection: Connection, options: LinkOptions) {
    this.connection = connection;
    this.#host = host;
    this.#log = log;
    this.#options = options;
    this.handlers = {
      onData: (bytes) => this.#receive(bytes),
      onEnd: () => this.end("the other device closed the connection"),
      onClose: (error) => this.end(error?.message ?? "the connection was closed"),
    };
    this.#timer = host.timers.after(options.pingUs, () => this.#tick());
    this.#send({ kind: "hello", have: [...log.have].map(([actor, count]) => ({ actor, count })) });
  }

  /**
   * True if the peer has saved all changes of this device, and this device has received and saved all that the peer had
   * to send.
   */
  get isSynced(): boolean {
    return this.#offered === this.#log.entries.length && !this.#isWaiting && this.#hasAllOfPeer && !this.#isSaving;
  }

  /**
   * Sends the next batch of changes, if the peer's "hello" has arrived, the previous batch is acknowledged, and unsent
   * entries remain.
   */
  offer(): void {
    const { entries } = this.#log;
    if (this.#theirs === null || this.#isWaiting || this.#offered === entries.length) return;
    const changes: Uint8Array[] = [];
    let next = Math.max(0, this.#offered);
    for (let size = 0; next < entries.length && size < this.#options.batchBytes; next++) {
      const { change, bytes } = entries[next]!;
      if (change.sequence <= (this.#theirs.get(change.actor) ?? 0)) continue;
      changes.push(bytes);
      size += bytes.length;
    }
    this.#offered = next;
    this.#isWaiting = true;
    const isLast = next === entries.length;
    this.#host.sometimes(!isLast, "organizer: a transfer takes several batches");
    if (!isLast) this.#host.mark("organizer.partial-batch");
    this.#send({ kind: "batch", changes, isLast });
  }

  end(reason: string): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#timer.cancel();
    this.connection.close();
    this.#options.onEnd(reason);
  }

  #tick(): void {
    this.#silentPings += 1;
    const isSilent = this.#silentPings > SILENT_PINGS_MAX;
    this.#host.sometimes(isSilent, "organizer: a silent connection is dropped");
    this.#timer = this.#host.timers.after(this.#options.pingUs, () => this.#tick());
    if (isSilent) this.end("the other device does not respond");
    else this.#send({ kind: "ping" });
  }

  #receive(bytes: Uint8Array): void {
    this.#silentPings = 0;
    try {
      for (const payload of this.#frames.push(bytes)) this.#handle(unseal(MESSAGE, payload));
    } catch (error) {
      if (error instanceof StorageError) this.end(error.message);
      else if (error instanceof DecodeError) this.end(`the other device sent an invalid message: ${error.message}`);
      else throw error;
    }
  }

  #handle(message: Message): void {
    if (message.kind === "ping") return;
    if ((message.kind === "hello") !== (this.#theirs === null) || (message.kind === "batch" && this.#isSaving))
      throw new DecodeError(0, `"${message.kind}" is out of order.`);
    if (message.kind === "hello") this.#theirs = new Map(message.have.map(({ actor, count }) => [actor, count]));
    else if (message.kind === "saved") this.#isWaiting = false;
    else this.#take(message.changes, message.isLast);
    this.offer();
    this.#options.onProgress();
  }

  #take(changes: readonly Uint8Array[], isLast: boolean): void {
    const entries = changes.map((bytes) => ({ change: decode(CHANGE, bytes), bytes }));
    for (const { change } of entries) this.#theirs!.set(change.actor, change.sequence);
    this.#isSaving = true;
    this.#hasAllOfPeer = isLast;
    this.#log.append(entries);
    this.#log.saved().then(
      () => {
        this.#isSaving = false;
        this.#send({ kind: "saved" });
        this.#options.onProgress();
      },
      (error: Error) => this.end(error.message),
    );
  }

  #send(message: Message): void {
    this.connection.write(streamFrame(seal(MESSAGE, message)));
  }
}
