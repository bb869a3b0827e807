/** What the server knows of one connection. */
import type { Database } from "./database.ts";
import type { Protocol, Reply } from "./reply.ts";

/** A key as it was when WATCH named it. */
export type Watched = { readonly database: Database; readonly key: string; readonly wasExpired: boolean };

/** This client gets KEYS and HGETALL in the order of insertion, by which episodes pair generated keys and fields. */
export const STORE_CLIENT = "seedbed-store";

export class Client {
  readonly id: number;
  /** "host:port" of the other side. */
  readonly address: string;
  readonly send: (reply: Reply) => void;
  name: string = "";
  /** What CLIENT SETINFO has set. */
  readonly library: { [name: string]: string } = {};
  /** False until it has sent the password, if the server has one. */
  isAuthenticated: boolean = true;
  protocol: Protocol = 2;
  /** The number of its database. */
  selected: number = 0;
  /** Commands since MULTI; null outside of a transaction. */
  queue: (readonly string[])[] | null = null;
  /** A command was refused since MULTI, so EXEC runs none of them. */
  isAborted: boolean = false;
  /** One of the watched keys has changed. */
  isOutdated: boolean = false;
  watched: Watched[] = [];
  readonly channels: Set<string> = new Set();
  readonly patterns: Set<string> = new Set();
  /** The connection ends when its last reply is sent. */
  isClosing: boolean = false;

  constructor(id: number, address: string, send: (reply: Reply) => void) {
    this.id = id;
    this.address = address;
    this.send = send;
  }

  /** Connections count from 1. */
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
