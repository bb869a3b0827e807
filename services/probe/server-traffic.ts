/**
 * Observes the programs' traffic to their servers: which SQL tables and extensions they create, which tables are
 * missing, and how much they read and write.
 */
import type { Executed } from "../../runtime/guests/sqlite/databases.ts";
import type { Net } from "../../sim/host.ts";
import { trafficDecoder } from "../../servers/traffic.ts";
import { PUSHED } from "../../servers/redis/decoder.ts";
import { Consumers } from "./consumers.ts";
import type { Tables } from "./probe-result.ts";
import { shownOf } from "../../servers/decoders.ts";

const CREATION = /\bCREATE\s+(?:UNLOGGED\s+)?(?:TABLE|VIEW)\s+(?:IF\s+NOT\s+EXISTS\s+)?([\w."`$]+)/gi;
const EXTENSION = /\bCREATE\s+EXTENSION\s+(?:IF\s+NOT\s+EXISTS\s+)?([\w"-]+)/gi;
const ABSENCE = /(?<=(?:^|; )ERROR (?:42P01: relation "|1146: Table '))([^"']+)["'] does(?: not|n't) exist/g;
const ERRORS_MAX = 10;
const EXCHANGES_MAX = 500;
const EMPTY_REPLY = /^(?:ERR|no rows|(?:UPDATE|DELETE|INSERT(?: 0)?) 0$|nil$|\[\]$)/;
/**
 * The score that one write or one email adds to the measure of a request's work. A read that finds something adds 1.
 */
export const WRITE_SCORE = 10;

export class ServerTraffic {
  readonly extensions: Set<string> = new Set();
  readonly consumers: Consumers = new Consumers();
  /** The requests that programs sent to servers, with their replies, since a caller last cleared this list. */
  exchanges: { readonly protocol: string; readonly request: string; readonly reply: string }[] = [];
  readonly #created: Set<string> = new Set();
  readonly #missed: Set<string> = new Set();
  #error: string | null = null;
  readonly #errors: string[] = [];

  /**
   * The created and the missing tables. A table does not count as missing if a program failed to find it and then
   * created it.
   */
  get found(): Tables {
    return {
      created: [...this.#created],
      missing: [...this.#missed].filter((name) => !this.#created.has(name)),
      error: this.#error,
    };
  }

  /**
   * A score of how much data the requests in `exchanges` read and changed. It guides discovery, and no verdict depends
   * on it.
   */
  get work(): number {
    return this.exchanges.reduce((sum, { protocol, request, reply }) => {
      const { statement, unchanged } = shownOf(protocol);
      const { role, writes } = statement(request);
      return role !== "data" || EMPTY_REPLY.test(reply) || unchanged?.test(reply)
        ? sum
        : sum + (writes.length > 0 ? WRITE_SCORE : 1);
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

  /** Returns and clears the database errors since the last call, in the form "ERROR 23502: …". */
  takeErrors(): string[] {
    return this.#errors.splice(0);
  }

  watched(net: Net): Net {
    const connect: Net["connect"] = (to, handlersOf, options) => {
      const decode = trafficDecoder();
      let isSql = false;
      const waiting: { readonly protocol: string; readonly request: string }[] = [];
      const onWrite = (bytes: Uint8Array): void => {
        // Decode every write, because the MySQL decoder needs each request in order to parse its response.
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

/** Adds the names that `pattern` captures in `text` to the set, in lower case and without schema or quotes. */
function addNames(names: Set<string>, text: string, pattern: RegExp): void {
  for (const [, name] of text.matchAll(pattern)) names.add(name!.replace(/^.*\.|["`]/g, "").toLowerCase());
}
