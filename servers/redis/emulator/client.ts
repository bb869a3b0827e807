/** The Redis server's state for one client connection. */
import type { Database } from "./database.ts";
import type { Protocol, Reply } from "./reply.ts";

/** A key under WATCH. `wasExpired` is true if it had already expired when it was watched. */
export type Watched = { readonly database: Database; readonly key: string; readonly wasExpired: boolean };

/**
 * The client name of Seedbed's own store. For this client, KEYS and HGETALL reply in insertion order, which episodes
 * use to match generated keys and fields between executions.
 */
export const STORE_CLIENT = "seedbed-store";

export class Client {
  readonly id: number;
  /** The client's address, as "host:port". */
  readonly address: string;
  readonly send: (reply: Reply) => void;
  name: string = "";
  /** The library name and version that CLIENT SETINFO has set. */
  readonly library: { [name: string]: string } = {};
  /** False until the client has sent the password, if the server requires one. */
  isAuthenticated: boolean = true;
  protocol: Protocol = 2;
  /** The number of the client's selected database. */
  selected: number = 0;
  /** The commands queued since MULTI, or null outside a transaction. */
  queue: (readonly string[])[] | null = null;
  /** True if a command has been rejected since MULTI, so that EXEC will run nothing. */
  isAborted: boolean = false;
  /** True if one of the client's watched keys has changed. */
  isOutdated: boolean = false;
  watched: Watched[] = [];
  readonly channels: Set<string> = new Set();
  readonly patterns: Set<string> = new Set();
  /** True if the connection is to be closed once its pending replies have been sent. */
  isClosing: boolean = false;

  constructor(id: number, address: string, send: (reply: Reply) => void) {
    this.id = id;
    this.address = address;
    this.send = send;
  }

  /** True for the internal client that runs Lua scripts. It has the id 0, whereas connections are numbered from 1. */
  get isScript(): boolean {
    return this.id === 0;
  }

  get isSubscribed(): boolean {
    return this.channels.size + this.patterns.size > 0;
  }

  endTransaction(): void {
    this.queue = null;
    this.isAborted = false;
    this.unwatch();
  }

  unwatch(): void {
    this.watched = [];
    this.isOutdated = false;
  }
}
