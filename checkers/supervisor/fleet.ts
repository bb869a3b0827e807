/**
 * Tracks the true state of the supervised etcd members from their own observations. Checks that a task starts only
 * once, that an agent runs one task at a time, and that a cluster never starts while an earlier one has a quorum.
 */
import type { Monitor, Violation } from "../monitor.ts";
import type { RaftStateRecord } from "../raft/record.ts";
import type { SupervisorRecords, TaskRecord } from "./record.ts";

export type Run = {
  readonly task: TaskRecord;
  isAlive: boolean;
  /** True if the disk of the member's host was wiped or damaged. */
  isDamaged: boolean;
  raft: RaftStateRecord | null;
  /** The base index of the member's Raft log. `terms[i]` is the term of the entry at `baseIndex + i`. */
  baseIndex: number;
  terms: number[];
};

type Cluster = {
  /**
   * The commit indexes that leaders have reached, ascending. Each names an entry of the committing leader's own term.
   */
  readonly commits: { readonly index: number; readonly term: number }[];
  readonly revisions: Map<number, number>;
  /** The last index of this cluster's longest log at the time a later cluster started, or null if none has started. */
  lastIndex: number | null;
};

export class Fleet implements Monitor<SupervisorRecords> {
  readonly name: string = "supervisor.one-cluster";
  readonly violations: Violation[] = [];
  readonly #runs: Map<string, Run> = new Map();
  readonly #clusters: Map<number, Cluster> = new Map();
  /**
   * The numbers of the tasks whose end an agent has confirmed. `#sessions` has each agent's latest reported session.
   */
  readonly #ended: Set<number> = new Set();
  readonly #sessions: Map<string, number> = new Map();

  readonly listens: Monitor<SupervisorRecords>["listens"] = {
    "supervisor.started": ({ task, start }, { timeUs }) => this.#start(task, start.kind !== "join", timeUs),
    "supervisor.answer": (answer, { timeUs }) => {
      if (answer.call === "stop" || answer.call === "destroy") this.#ended.add(answer.task.number);
      else if (answer.call === "survey") {
        for (const { agent, session, ended } of answer.reports) {
          this.#sessions.set(agent, Math.max(session, this.#sessions.get(agent) ?? 0));
          for (const number of ended) this.#ended.add(number);
        }
      } else return;
      for (const { task } of this.alive())
        if (this.isConfirmedEnded(task)) this.#fail(`task ${task.number} runs after its end was confirmed.`, timeUs);
    },
    "nested.life": ({ label, isAlive }) => {
      const run = this.#runs.get(label);
      if (run !== undefined) run.isAlive = isAlive;
    },
    "host.down": (host) => {
      for (const run of this.#runs.values()) if (run.task.agent === host) run.isAlive = false;
    },
    "nested/raft.state": ({ label, data }, { timeUs }) => this.#follow(this.#runs.get(label)!, data, timeUs),
    "nested/etcd.applied": ({ label, data: { index, revision } }) =>
      void this.#clusters.get(this.#runs.get(label)!.task.generation)!.revisions.set(index, revision),
  };

  forgive(host: string): void {
    for (const run of this.#runs.values()) if (run.task.agent === host) run.isDamaged = true;
  }

  judged(): number {
    return this.#runs.size;
  }

  runs(): readonly Run[] {
    return [...this.#runs.values()];
  }

  runOf(number: number): Run | undefined {
    return this.#runs.get(`member-${number}`);
  }

  alive(): readonly Run[] {
    return this.runs().filter(({ isAlive }) => isAlive);
  }

  /**
   * True if the scheduler, in any of its boots, has received confirmation that the task has ended: explicitly, or
   * through a later session of the task's agent.
   */
  isConfirmedEnded({ number, agent, session }: TaskRecord): boolean {
    return this.#ended.has(number) || (this.#sessions.get(agent) ?? 0) > session;
  }

  /**
   * Returns the running voters of a cluster if they form a quorum, and otherwise an empty list. The configuration is
   * taken from the running member with the most up-to-date log.
   */
  quorumOf(generation: number): readonly Run[] {
    const alive = this.alive().filter(({ task, raft }) => task.generation === generation && raft !== null);
    const [best] = alive.toSorted(
      (a, b) => (b.terms.at(-1) ?? 0) - (a.terms.at(-1) ?? 0) || lastIndexOf(b) - lastIndexOf(a),
    );
    const voters = best?.raft?.configuration?.voters ?? [];
    const running = alive.filter(({ raft }) => voters.includes(raft!.node));
    return 2 * running.length > voters.length ? running : [];
  }

  /**
   * Returns the etcd revision of the committed entries that a member holds durably, or 0 if there are none. An entry
   * counts only if the member also holds a committed entry of the committing leader's term at or after it. Otherwise a
   * more up-to-date log may lack the entry (figure 8 of the Raft paper).
   */
  revisionHeldBy({ task, raft, baseIndex, terms }: Run): number {
    const cluster = this.#clusters.get(task.generation);
    const held = cluster?.commits.findLast(
      ({ index, term }) =>
        index <= (raft?.durableIndex ?? 0) && (index <= baseIndex || terms[index - baseIndex] === term),
    );
    let revision = 0;
    for (const [index, after] of cluster?.revisions ?? [])
      if (index <= (held?.index ?? 0)) revision = Math.max(revision, after);
    return revision;
  }

  #fail(message: string, timeUs: number): void {
    this.violations.push({ message, timeUs });
  }

  #start(task: TaskRecord, isFirst: boolean, timeUs: number): void {
    const { number, agent, generation } = task;
    if (isFirst && this.#clusters.has(generation))
      this.#fail(`task ${number} founds a second cluster of generation ${generation}.`, timeUs);
    else if (this.runOf(number) !== undefined) this.#fail(`task ${number} starts a second time.`, timeUs);
    else if (this.isConfirmedEnded(task)) this.#fail(`task ${number} starts after its end was confirmed.`, timeUs);
    const neighbour = this.alive().find((run) => run.task.agent === agent);
    if (neighbour !== undefined)
      this.#fail(`tasks ${neighbour.task.number} and ${number} both run on ${agent}.`, timeUs);
    if (isFirst) {
      for (const [earlier, cluster] of this.#clusters) {
        const members = this.runs().filter((run) => run.task.generation === earlier);
        cluster.lastIndex ??= Math.max(...members.map(lastIndexOf));
        if (this.quorumOf(earlier).length > 0)
          this.#fail(`cluster ${generation} starts while a quorum of cluster ${earlier} runs.`, timeUs);
      }
      this.#clusters.set(generation, { commits: [], revisions: new Map(), lastIndex: null });
    }
    this.#runs.set(`member-${number}`, { task, isAlive: true, isDamaged: false, raft: null, baseIndex: 0, terms: [0] });
  }

  #follow(run: Run, raft: RaftStateRecord, timeUs: number): void {
    const { change, role, commit, term } = raft;
    run.raft = raft;
    if (change !== null) {
      if (change.kind === "suffix") run.terms.length = change.from - run.baseIndex;
      else {
        run.baseIndex = change.baseIndex;
        run.terms = [change.baseTerm];
      }
      for (const entry of change.entries) run.terms.push(entry.term);
    }
    const { commits, lastIndex } = this.#clusters.get(run.task.generation)!; // Set when its first member started.
    if (role !== "leader" || commit <= (commits.at(-1)?.index ?? 0) || run.terms[commit - run.baseIndex] !== term)
      return;
    commits.push({ index: commit, term });
    // A replaced cluster may still commit entries that it already had, because acknowledgements may be in flight.
    if (lastIndex !== null && commit > lastIndex)
      this.#fail(`cluster ${run.task.generation} commits a new entry after a later cluster has started.`, timeUs);
  }
}

function lastIndexOf({ baseIndex, terms }: Run): number {
  return baseIndex + terms.length - 1;
}
