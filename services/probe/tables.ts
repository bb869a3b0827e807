/** Which tables and extensions the programs create in Postgres or MySQL, and which tables they miss, as read from the wire. */
import type { Executed } from "../../runtime/guests/sqlite/databases.ts";
import type { Net } from "../../sim/host.ts";
import { trafficDecoder } from "../../servers/traffic.ts";
import { PUSHED } from "../../servers/redis/decoder.ts";
import { Consumers } from "./consumers.ts";
import type { Tables } from "./looked.ts";
import { shownOf } from "../../servers/decoders.ts";

const CREATION = /\bCREATE\s+(?:UNLOGGED\s+)?(?:TABLE|VIEW)\s+(?:IF\s+NOT\s+EXISTS\s+)?([\w."`$]+)/gi;
const EXTENSION = /\bCREATE\s+EXTENSION\s+(?:IF\s+NOT\s+EXISTS\s+)?([\w"-]+)/gi;
const ABSENCE = /(?<=(?:^|; )ERROR (?:42P01: relation "|1146: Table '))([^"']+)["'] does(?: not|n't) exist/g;
const ERRORS_MAX = 10;
const EXCHANGES_MAX = 500;
const EMPTY_REPLY = /^(?:ERR|no rows|(?:UPDATE|DELETE|INSERT(?: 0)?) 0$|nil$|\[\]$)/;
/** What a write or a mail adds to `work`. A read that finds something adds 1. */
export const WRITE = 10;

export class TableCensus {
  readonly extensions: Set<string> = new Set();
  readonly consumers: Consumers = new Consumers();
  /** Since a caller last emptied the list. */
  exchanges: { readonly protocol: string; readonly request: string; readonly reply: string }[] = [];
  readonly #created: Set<string> = new Set();
  readonly #missed: Set<string> = new Set();
  #error: string | null = null;
  readonly #errors: string[] = [];

  /** A program may look for a table, fail, and then create it. */
  get found(): Tables {
    return {
      created: [...this.#created],
      missing: [...this.#missed].filter((name) => !this.#created.has(name)),
      error: this.#error,
    };
  }

  /** How much `exchanges` have found and changed. It guides discovery, and no verdict depends on it. */
  get work(): number {
    return this.exchanges.reduce((sum, { protocol, request, reply }) => {
      const { statement, unchanged } = shownOf(protocol);
      const { role, writes } = statement(request);
      return role !== "data" || EMPTY_REPLY.test(reply) || unchanged?.test(reply)
        ? sum
        : sum + (writes.length > 0 ? WRITE : 1);
    }, 0);
  }

  onSqlite({ text, outcome }: Executed): void {
    if (this.exchanges.length < EXCHANGES_MAX)
      this.exchanges.push({ protocol: "sqlite", request: text, reply: outcome });
    if (!outcome.startsWith("ERROR")) addNames(this.#created, text.replace(/[[\]]/g, '"'), CREATION);
    addNames(this.#missed, outcome, /^ERROR \w+: no such table: (\S+)/g);
    this.#error = /^ERROR \w+: (.*)/.exec(outcome)?.[1] ?? this.#error;
    if (outcome.startsWith("ERROR") && this.#errors.length < ERRORS_MAX) this.#errors.push(outcome);
  }

  /** Those since the last call, as "ERROR 23502: …". */
  takeErrors(): string[] {
    return this.#errors.splice(0);
  }

  watched(net: Net): Net {
    const connect: Net["connect"] = (to, handlersOf, options) => {
      const decode = trafficDecoder();
      let isSql = false;
      const waiting: { readonly protocol: string; readonly request: string }[] = [];
      const onWrite = (bytes: Uint8Array): void => {
        // The decoder of MySQL needs every request to read its response.
        const { protocol, requests = [] } = decode("", { host: "", port: 0 }, bytes) ?? {};
        for (const request of requests as string[]) {
          const sent = { protocol: String(protocol), request };
          if (!shownOf(sent.protocol).oneWay?.test(request)) waiting.push(sent);
          else if (this.exchanges.length < EXCHANGES_MAX) this.exchanges.push({ ...sent, reply: "sent" });
          this.consumers.onRequest(protocol, request);
        }
        isSql ||= protocol === "postgres" || protocol === "mysql";
        if (!isSql) return;
        const text = Buffer.from(bytes).toString();
        addNames(this.#created, text, CREATION);
        addNames(this.extensions, text, EXTENSION);
      };
      const onRead = (bytes: Uint8Array): void => {
        if (isSql) this.consumers.onPostgresData(bytes);
        for (const text of (decode("", to, bytes)?.["responses"] ?? []) as readonly string[]) {
          const sent = text.startsWith(PUSHED) ? undefined : waiting.shift();
          this.consumers.onReply(sent, text);
          if (sent !== undefined && this.exchanges.length < EXCHANGES_MAX)
            this.exchanges.push({ ...sent, reply: text });
          addNames(this.#missed, text, ABSENCE);
          if (this.#errors.length < ERRORS_MAX) this.#errors.push(...(text.match(/(?<=^|; )ERROR \w{4,5}: .*/) ?? []));
          this.#error = /(?:^|; )ERROR \w{4,5}: (.*)/.exec(text)?.[1] ?? this.#error;
        }
      };
      return net.connect(
        to,
        (connection) => {
          const write = (bytes: Uint8Array): boolean => {
            onWrite(bytes);
            return connection.write(bytes);
          };
          const handlers = handlersOf({ ...connection, write });
          const onData = (bytes: Uint8Array): void | Promise<void> => {
            onRead(bytes);
            return handlers.onData(bytes);
          };
          return { ...handlers, onData };
        },
        options,
      );
    };
    return { ...net, connect };
  }
}

/** Without schema and quotes, and in lower case. */
function addNames(names: Set<string>, text: string, pattern: RegExp): void {
  for (const [, name] of text.matchAll(pattern)) names.add(name!.replace(/^.*\.|["`]/g, "").toLowerCase());
}
