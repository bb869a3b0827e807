/**
 * The version of a group's state machine. It is replicated, and one log entry raises it (deploys.ts), so all members
 * migrate their state at the same position in the log. A member halts at an entry or a snapshot whose version is above
 * that of its code, because it would apply the following commands differently.
 */
import { U16 } from "../../kit/fixed-shapes.ts";
import { withVersion } from "../../kit/sealed.ts";
import { decode, encode } from "../../kit/shape.ts";
import { type Part, partEntry } from "./envelope.ts";

/** The third argument of `apply`. */
export type ApplyContext = {
  /**
   * The group's version at this command. It is the same on every member, and at most the option `version`. It is 0 in a
   * group that has never had a version.
   */
  readonly version: number;
};

/** The highest version of a state machine. Versions are stored in 16 bits. */
export const VERSION_MAX = 0xffff;

const NAME = "version";
const VERSION = withVersion(1, U16);

/** Returns the log entry that moves a group to the version `to`. */
export function versionEntry(to: number): Uint8Array {
  return partEntry(NAME, encode(VERSION, to));
}

export class Versions implements Part {
  readonly name: string = NAME;
  /** The version that this member's code declares. */
  readonly declared: number;
  /** The group's version at the last applied entry, in the form in which `apply` receives it. */
  context: ApplyContext = Object.freeze({ version: 0 });
  readonly #halt: (reason: string) => void;
  readonly #migrate: (from: number, to: number) => void;

  /**
   * `migrate` changes the user's state from one version to a later one. `halt` is called with the reason and the remedy
   * if this member can apply no further entries.
   */
  constructor(declared: number, migrate: (from: number, to: number) => void, halt: (reason: string) => void) {
    this.#halt = halt;
    this.declared = declared;
    this.#migrate = migrate;
  }

  get current(): number {
    return this.context.version;
  }

  save(): Uint8Array | null {
    return this.current === 0 ? null : encode(VERSION, this.current);
  }

  load(bytes: Uint8Array | null): void {
    this.enter(bytes === null ? 0 : decode(VERSION, bytes));
  }

  apply(bytes: Uint8Array): number {
    const from = this.current;
    const to = decode(VERSION, bytes);
    // Two leaders in a row may propose the same version.
    if (to <= from) return from;
    this.enter(to);
    try {
      if (to <= this.declared) this.#migrate(from, to);
    } catch (error) {
      // The state may be half migrated, and the migration may have succeeded on other members. The disk still has the
      // state from before this entry, so corrected code can apply the entry again.
      const cause = `options.upgrade threw on the way from version ${from} to ${to}: ${textOf(error)}`;
      this.#halt(`${cause} Correct it, keep the version, and restart this member.`);
    }
    return to;
  }

  /** Sets the group's version without a migration, and halts if this member's code is older. */
  enter(version: number): void {
    this.context = Object.freeze({ version });
    if (version <= this.declared) return;
    const cause = `Its group is at version ${version}, but its code has only version ${this.declared}.`;
    this.#halt(`${cause} Restart it with code of version ${version} or later, and keep its folder.`);
  }
}

/** Describes a value that the user's code has thrown, as a quoted sentence for a message. */
export function textOf(error: unknown): string {
  if (error instanceof Error) return `"${error.message}".`;
  return typeof error === "string" ? `"${error}".` : "a value that is not an Error.";
}
