/**
 * Tracks the prepared statements of one connection. The shared backend holds only one statement per name, so a
 * statement that another connection has replaced is prepared again at its next use.
 */
import type { Backend } from "./backend.ts";
import { errorOf, stringsOf, tagsOf } from "./protocol.ts";
import { encoded, message as frame, typeOf } from "../wire.ts";

export class Statements {
  readonly #backend: Backend;
  /** The Parse message of each prepared statement, by the statement's name. */
  readonly #parses: Map<string, Buffer> = new Map();

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  /** The SQL that a Query or a Bind is about to run; null for other messages. */
  sqlOf(message: Buffer): string | null {
    if (typeOf(message) === "Q") return stringsOf(message, 1)[0] ?? null;
    const parse = typeOf(message) === "B" ? this.#parses.get(statementNameOf(message) ?? "") : undefined;
    return parse === undefined ? null : (stringsOf(parse, 2)[1] ?? null);
  }

  /** Executes a client message, first preparing its statement again if necessary, and returns the reply. */
  async execute(message: Buffer): Promise<Buffer[]> {
    const owners = this.#backend.statementOwners;
    const type = typeOf(message);
    const name = statementNameOf(message);
    if (name !== null && owners.get(name) !== this) {
      if (owners.has(name)) await this.#close(name);
      const parse = "BD".includes(type) ? this.#parses.get(name) : undefined;
      const reply = parse === undefined ? [] : await this.#parse(name, parse);
      if (errorOf(reply) !== null) return reply;
    }
    if (type === "P" && name !== null) return this.#parse(name, message);
    const reply = await this.#backend.execute(message);
    if (type === "Q") this.#parses.delete("");
    if (type === "C" && name !== null && hasType(reply, "3")) {
      this.#parses.delete(name);
      owners.delete(name);
    }
    for (const tag of tagsOf(reply)) {
      if (tag === "DEALLOCATE ALL" || tag === "DISCARD ALL") this.#parses.clear();
      if (tag.startsWith("DEALLOCATE") || tag === "DISCARD ALL") this.invalidate();
    }
    return reply;
  }

  /** Makes every connection prepare its statements again. */
  invalidate(): void {
    const owners = this.#backend.statementOwners;
    for (const name of owners.keys()) owners.set(name, null);
  }

  /** True if the connection has any named prepared statements, which `closeAll` must close. */
  get hasNamed(): boolean {
    return [...this.#parses.keys()].some((name) => name !== "");
  }

  async closeAll(): Promise<void> {
    for (const name of this.#parses.keys()) {
      const owner = this.#backend.statementOwners.get(name);
      if (owner === this || owner === null) await this.#close(name);
    }
  }

  async #parse(name: string, message: Buffer): Promise<Buffer[]> {
    const reply = await this.#backend.execute(message);
    if (hasType(reply, "1")) {
      this.#parses.set(name, Buffer.from(message));
      this.#backend.statementOwners.set(name, this);
    }
    return reply;
  }

  async #close(name: string): Promise<void> {
    // Forget the statement only if the Close is confirmed: after an error, the backend skips messages up to the next
    // Sync.
    if (hasType(await this.#backend.execute(frame("C", encoded(`S${name}`))), "3"))
      this.#backend.statementOwners.delete(name);
  }
}

/**
 * Returns the name of the prepared statement that a Parse, Bind, Describe or Close message refers to, or null if there
 * is none.
 */
function statementNameOf(message: Buffer): string | null {
  const type = typeOf(message);
  if (!"PBDC".includes(type)) return null;
  const [first, second] = stringsOf(message, type === "B" ? 2 : 1);
  if (type === "P" || type === "B") return (type === "P" ? first : second) ?? null;
  return first?.startsWith("S") ? first.slice(1) : null;
}

function hasType(frames: readonly Buffer[], type: string): boolean {
  return frames.some((each) => typeOf(each) === type);
}
