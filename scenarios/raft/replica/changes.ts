/**
 * Matches the changes of a group's roster (its intended membership) with the calls of `addMember`, `removeMember` and
 * `replaceMember`. Each change must be explained by a call that does not fail with an error that promises no effect,
 * even later in the run. A call that resolves must have had its effect.
 */
import type { Host } from "../../../sim/host.ts";
import type { Request } from "../../../systems/raft/replica/decision.ts";
import type { Roster } from "../../../systems/raft/replica/roster.ts";
import { type Call, deniesEffect, expectEqual } from "./history.ts";
import type { Ledger } from "./ledger.ts";

/**
 * A call that requests a membership change. `versionMax` is the highest roster version that the call may change:
 * Infinity while it is pending, the current version if its outcome is unknown, and otherwise -1.
 */
type Attempt = Request & { readonly call: Call; readonly host: string; versionMax: number };

/** An applied change of one host's membership: its description, and the calls that could have caused it. */
type Effect = { readonly text: string; readonly causes: readonly Call[] };

export class Changes {
  readonly attempts: Attempt[] = [];
  readonly #ledger: Ledger;
  readonly #effects: Effect[] = [];

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  /**
   * Records the start of a membership call. Returns a function that checks the call's outcome. Call that function after
   * the call has ended and `call.code` is set.
   */
  begin(host: Host, call: Call, request: Request): () => void {
    const ledger = this.#ledger;
    const { kind, name } = request;
    const attempt: Attempt = { ...request, call, host: host.name, versionMax: Infinity };
    const { newest } = ledger;
    const before = ledger.staying.find((seat) => seat.name === name && ledger.voters.includes(name));
    this.attempts.push(attempt);
    return () => {
      attempt.versionMax = call.code === "indeterminate" ? ledger.version : -1;
      host.mark(`kv.${kind}-${call.code ?? "done"}`);
      const effects = this.#effects.filter(({ causes }) => causes.includes(call) && causes.every(deniesEffect));
      const actual = { code: call.code, effects: effects.map(({ text }) => text) };
      expectEqual(host, "replica-no-effect", call.name, actual, { ...actual, effects: [] });
      if (call.code !== null) return;
      host.mark("kv.group-changed");
      const { voters, outgoing } = ledger.newest.configuration;
      const result = {
        // A member that removes itself also succeeds if it finds that it was removed earlier.
        hasGroupChanged: ledger.newest !== newest || (kind === "remove" && name === host.name),
        hasOldDiskLeft: kind === "add" || before === undefined || ![...voters, ...outgoing].includes(before.id),
        hasNewDiskVoted: kind === "remove" || ledger.hasVoted(name, kind === "replace" && before ? before.id + 1 : 0),
      };
      const expected = { hasGroupChanged: true, hasOldDiskLeft: true, hasNewDiskVoted: true };
      expectEqual(host, "replica-changes", call.name, result, expected);
    };
  }

  /**
   * Records each membership change between two consecutive rosters (lists of intended members), with the calls that
   * could have caused it.
   */
  noteRoster(previous: Roster, { version, seats }: Roster): void {
    for (const { id, name, isLeaving } of seats) {
      if (previous.seats.some((seat) => seat.id === id && seat.name === name && seat.isLeaving === isLeaving)) continue;
      const isRemoval = !seats.some((seat) => seat.name === name && !seat.isLeaving);
      const causes = this.attempts.filter(
        (it) => it.name === name && (it.kind === "remove") === isRemoval && it.versionMax >= previous.version,
      );
      const text = `version ${version} of the roster ${isRemoval ? "removes" : "admits"} ${name}`;
      this.#effects.push({ text, causes: causes.map(({ call }) => call) });
    }
  }

  /** Describes a membership change that no call could have requested. Returns undefined if there is none. */
  unrequested(): string | undefined {
    return this.#effects.find(({ causes }) => causes.length === 0)?.text;
  }
}
