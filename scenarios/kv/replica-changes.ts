/**
 * Matches the changes of a group's roster with the calls of `addMember`, `removeMember` and `replaceMember`. Each change
 * needs a call that may take effect, until the end of the run, and a call that resolves must have had its effect.
 */
import type { Host } from "../../sim/host.ts";
import type { Request } from "../../systems/raft/replica/decision.ts";
import type { Roster } from "../../systems/raft/replica/roster.ts";
import { type Call, deniesEffect, expectEqual } from "./replica-history.ts";
import type { Ledger } from "./replica-ledger.ts";

/**
 * A call that requests a membership change. `versionMax` is the highest roster version that the call may change:
 * Infinity while it is pending, the current version if its outcome is unknown, and otherwise -1.
 */
type Attempt = Request & { readonly call: Call; readonly host: string; versionMax: number };

/** A change of one host's seats in the roster, with the calls that could have caused it when it was applied. */
type Effect = { readonly text: string; readonly causes: readonly Call[] };

export class Changes {
  readonly attempts: Attempt[] = [];
  readonly #ledger: Ledger;
  readonly #effects: Effect[] = [];

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  /** Records a call that begins now. Returns the function to call when it has ended, and `call.code` is set. */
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

  /** Records the differences between two rosters that members have applied one after the other. */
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

  /** Describes a change for which no call could have asked, or returns undefined. */
  unrequested(): string | undefined {
    return this.#effects.find(({ causes }) => causes.length === 0)?.text;
  }
}
