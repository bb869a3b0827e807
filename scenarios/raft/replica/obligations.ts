/**
 * Checks the guarantees that `startReplica` adds to Raft, concerning membership changes and status notifications.
 * model.ts checks the results of single calls.
 */
import type { Listeners, Monitor, Violation } from "../../../checkers/monitor.ts";
import type { RaftRecords, RaftStateRecord } from "../../../checkers/raft/record.ts";
import { watchMonitors } from "../../../run/monitors.ts";
import type { Eventually, Watch, WatchOptions } from "../../../run/scenario.ts";
import type { Control } from "../../../sim/control.ts";
import { membersOf } from "../../../systems/raft/configuration.ts";
import { hasLeft } from "../../../systems/raft/replica/roster.ts";
import type { Ledger, RosterRecords, Running } from "./ledger.ts";

/**
 * Time limit of the liveness conditions. It allows for several elections, and for snapshots that are sent in small
 * chunks.
 */
const WITHIN_US = 20_000_000;

export function watchObligations(control: Control, ledger: Ledger, options: WatchOptions): Watch {
  const monitor = new GroupMonitor(ledger);
  const { monitors } = watchMonitors(control, ledger.nodes, options, [monitor]);
  const silently: Eventually[] = [
    { name: "replica-notified", withinUs: WITHIN_US, pending: () => monitor.missingNotice() },
    {
      name: "replica-completes",
      withinUs: WITHIN_US,
      applies: () => ledger.canChange,
      pending: () => unfinished(ledger),
    },
    ...ledger.releases.conditions(),
  ];
  const repair = (): string | null => {
    // The first evaluation starts the operators' repair. It follows the period without requests, in which the group
    // must recover without their help.
    if (ledger.phase === "faults") ledger.phase = "repair";
    return ledger.missingStep();
  };
  return { monitors, silently, eventually: [{ name: "replica-operable", withinUs: 2 * WITHIN_US, pending: repair }] };
}

/**
 * Describes a decided membership change that is incomplete, or that some host has not learned of. Returns null if there
 * is none.
 */
function unfinished(ledger: Ledger): string | null {
  const { roster, configuration } = ledger.newest;
  const members = membersOf(configuration);
  const staying = ledger.staying;
  const isSucceeded = (id: number): boolean =>
    roster.seats.some((seat) => seat.id === id && staying.some(({ name }) => name === seat.name));
  const stale = members.find((id) => !staying.some((seat) => seat.id === id) && !isSucceeded(id));
  if (stale !== undefined) return `node ${stale} has been removed, but Raft still counts it`;
  const expected = staying.map(({ id, name }) => `${name}${configuration.voters.includes(id) ? "" : "?"}`).sort();
  // A founder that has missed every change can learn of its removal only from another founder, because it knows no
  // other members.
  const canAsk = ledger.founders.some((name) => ledger.voters.includes(name) && ledger.isServing(name));
  for (const host of ledger.nodes.filter((name) => ledger.isSound(name) && !ledger.isSpare(name))) {
    const role = ledger.statusOf(host)?.role;
    const id = ledger.ids.get(host)!;
    if (role === undefined) continue;
    if (staying.some((seat) => seat.id === id)) {
      if (role !== "leader" && role !== "follower")
        return `${host} is node ${id} of the group, but its role is ${role}`;
      const listed = ledger.running.get(host)!.replica.members();
      const actual = listed.map(({ name, isVoter }) => `${name}${isVoter ? "" : "?"}`).sort();
      if (actual.join() !== expected.join()) return `${host} lists ${actual.join(" ")}, not ${expected.join(" ")}`;
    } else if (!members.includes(id) && role !== "removed" && canAsk)
      return `${host} has been removed, but its role is ${role}`;
  }
  return null;
}

class GroupMonitor implements Monitor<RaftRecords & RosterRecords> {
  readonly name = "replica";
  readonly violations: Violation[] = [];
  readonly listens: Listeners<RaftRecords & RosterRecords> = {
    "raft.state": (record, { isQuarantined }) => void (isQuarantined || this.#observeState(record)),
    "raft.turn": ({ node, input }, { host, incarnation }) =>
      void (
        input.kind === "read" && this.#observeRead(host, `${input.context} of node ${node} in boot ${incarnation}`)
      ),
    "raft.roster": (_, { host }) => this.#observeRoster(host),
  };
  readonly #ledger: Ledger;
  /** For each member id that has run, its host and its latest durable term. */
  readonly #disks: Map<number, { readonly host: string; readonly term: number }> = new Map();
  /** The terms in which each replica has led since its listeners subscribed. */
  readonly #ledTerms: Map<Running, Set<number>> = new Map();
  readonly #reads: Set<string> = new Set();

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  #observeState({ host, node, incarnation, role, term, durableTerm }: RaftStateRecord): void {
    const running = this.#ledger.running.get(host);
    const { roster, configuration } = this.#ledger.newest;
    // A removed member can still be elected while its own node does not know that the removal is committed. If a peer
    // has reported the removal, the role in its status is "removed" during that term.
    if (role === "leader" && running?.incarnation === incarnation && !hasLeft(roster, configuration, node))
      this.#ledTerms.set(running, (this.#ledTerms.get(running) ?? new Set<number>()).add(term));
    const disk = this.#disks.get(node);
    const isErased = this.#ledger.erasedIds.has(node) || (term === 0 && disk?.term !== 0);
    if (disk !== undefined && (disk.host !== host || isErased)) {
      const message = `${host} runs a new disk as node ${node}, which an earlier disk of ${disk.host} has been.`;
      this.violations.push({ property: "replica.one-disk-per-id", host, message });
    }
    if (disk?.term !== durableTerm) this.#disks.set(node, { host, term: durableTerm });
  }

  /**
   * Checks that a restarted replica reuses no read id, because a late confirmation of the old read would then match the
   * new read.
   */
  #observeRead(host: string, id: string): void {
    const message = `${host} begins a second read with the id ${id}.`;
    if (this.#reads.has(id)) this.violations.push({ property: "replica.unique-reads", host, message });
    this.#reads.add(id);
  }

  #observeRoster(host: string): void {
    const change = this.#ledger.changes.unrequested();
    if (change === undefined) return;
    const message = `No call that may take effect asks for this change: ${change}.`;
    this.violations.push({ property: "replica.requested-changes", host, message });
  }

  /**
   * Describes a status notification that a listener has missed, or returns null. Each listener must be notified of
   * every term in which its member led before its removal, and its last notification must be the current status.
   */
  missingNotice(): string | null {
    for (const [host, running] of this.#ledger.running) {
      const status = this.#ledger.statusOf(host);
      if (status === undefined) continue;
      const missingEvent = running.checked.missingEvent();
      if (missingEvent !== null) return missingEvent;
      for (const notices of running.notices) {
        const last = JSON.stringify(notices.at(-1));
        const present = JSON.stringify(status);
        if (last !== present)
          return `the last notice of a listener on ${host} is ${last}, but the status is ${present}`;
        const isNoticed = (led: number): boolean => notices.some(({ role, term }) => role === "leader" && term === led);
        const missed = [...(this.#ledTerms.get(running) ?? [])].find((term) => !isNoticed(term));
        if (missed !== undefined) return `${host} led in term ${missed}, but a listener had no notice of that`;
      }
    }
    return null;
  }
}
