/** Rewrites the SQL statements of one session before they reach the backend, and tracks the timeouts that they set. */
import { ServerError } from "../../kit/channel.ts";
import type { Backend } from "./backend.ts";
import { rewrite, type Statement } from "./rewrite.ts";
import { INERT, untestedIn, type Timeouts, timeoutsOf, timeoutUs } from "./settings.ts";
import { decoded, executing, firstValue, message, SYNC, textsOf, typeOf } from "../wire.ts";

const TEXT_MAX = 200;

export function brief(statement: string): string {
  const flat = decoded(statement.slice(0, 10 * TEXT_MAX))
    .replace(/\s+/g, " ")
    .trim();
  return flat.length > TEXT_MAX ? `${flat.slice(0, TEXT_MAX - 1)}…` : flat;
}

export class Statements {
  /** The SQL of the most recently executed statement. */
  current = "";
  /** The SQL texts that the latest batch of messages parses or executes. */
  batch: string[] = [];
  timeouts: Timeouts = {};
  listens = false;
  /** Whether the latest batch may have called pg_cancel_backend or pg_terminate_backend. */
  signals = false;
  readonly #major: number;
  readonly #leaveOut: (what: string) => void;
  readonly #prepared: Map<string, Statement> = new Map();
  #mayHaveChanged = true;

  constructor(major: number, leaveOut: (what: string) => void) {
    this.#leaveOut = leaveOut;
    this.#major = major;
  }

  /**
   * Rewrites a batch of client messages, and returns the bytes to send to the backend. Throws ServerError for a
   * statement that cannot be simulated.
   */
  prepare(messages: readonly Buffer[]): Buffer {
    [this.signals, this.batch] = [false, []];
    const sent = messages.map((each) => {
      const type = typeOf(each);
      if (type === "B") this.#run(this.#prepared.get(textsOf(each, 2)[1]!));
      const texts = type === "Q" ? textsOf(each, 1) : type === "P" ? textsOf(each, 2) : [];
      if (texts.length === 0) return each;
      const statement = rewrite(texts.at(-1)!, this.#major);
      if (type === "P") this.batch.push(statement.text);
      if (type === "Q") this.#run(statement);
      else this.#prepared.set(texts[0]!, statement);
      if (statement.rewritten === statement.text) return each;
      const rest = each.subarray(texts.reduce((end, text) => end + text.length + 1, 5));
      return message(type, ...texts.slice(0, -1), statement.rewritten, rest);
    });
    return sent.length === 1 ? sent[0]! : Buffer.concat(sent);
  }

  /**
   * Reads the timeout settings from the idle backend, which accounts for SET LOCAL, rollbacks and role defaults. It
   * uses SHOW, which takes no snapshot. Returns the notifications that arrived meanwhile.
   */
  readTimeouts(backend: Backend, status: string): Buffer[] {
    if (!this.#mayHaveChanged || status === "E") return [];
    this.#mayHaveChanged = status !== "I";
    const names = timeoutsOf(this.#major);
    const showing = names.flatMap((name) => executing(`SHOW ${INERT}${name}`));
    backend.send(Buffer.concat([...showing, SYNC]));
    const replies = backend.untilReady();
    const values = replies.filter((each) => typeOf(each) === "D").map(firstValue);
    this.timeouts = Object.fromEntries(values.map((value, i) => [names[i], validUs(names[i]!, value)]));
    return replies.filter((each) => typeOf(each) === "A");
  }

  #run(statement: Statement | undefined): void {
    if (statement === undefined) return;
    const { text, refused, timeouts, listens = false, signals = false } = statement;
    this.current = text;
    this.batch.push(text);
    for (const what of untestedIn(text)) this.#leaveOut(what);
    if (refused !== undefined)
      throw new ServerError(
        `Seedbed refuses ${refused}, which would reach outside of the simulation (in: ${brief(text)})`,
        "Turn it off in the program, for example by a variable.",
      );
    // Apply the literal timeout values now, because a later statement of the same batch may block before the backend
    // can be queried.
    if (timeouts !== undefined) [this.timeouts, this.#mayHaveChanged] = [{ ...this.timeouts, ...timeouts }, true];
    this.listens ||= listens;
    this.signals ||= signals;
  }
}

function validUs(name: string, value: string): number {
  const us = timeoutUs(value);
  if (us !== null) return us;
  throw new ServerError(
    `a session has set ${name} to ${JSON.stringify(brief(value))}`,
    "Postgres would reject that value.",
  );
}
