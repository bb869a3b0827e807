/** What the members really do, from their own records. It checks that tasks and clusters exclude each other. */
import type { Monitor, Violation } from "../monitor.ts";
import type { RaftStateRecord } from "../raft/record.ts";
import type { SupervisorRecords, TaskRecord } from "./record.ts";

export type Run = {
  readonly task: TaskRecord;
  isAlive: boolean;
  /** Its disk was wiped or damaged. */
  isHarmed: boolean;
  raft: RaftStateRecord | null;
  /** Its log: the terms by index, from `baseIndex` on. */
  baseIndex: number;
  terms: number[];
};

type Cluster = {
  /** The entries up to which leaders have committed, each in its own term. */
  readonly commits: { readonly index: number; readonly term: number }[];
  readonly revisions: Map<number, number>;
  /** The end of its longest log when a later cluster started. */
  lastIndex: number | null;
};

export class Fleet implements Monitor<SupervisorRecords> {
  readonly name: string = "supervisor.one-cluster";
  readonly violations: Violation[] = [];
  readonly #runs: Map<string, Run> = new Map();
  readonly #clusters: Map<number, Cluster> = new Map();
  /** Tasks that agents have confirmed as ended, and each agent's latest confirmed session. */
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
    for (const run of this.#runs.values()) if (run.task.agent === host) run.isHarmed = true;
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

  /** Whether such a confirmation has reached the scheduler, in any of its boots. */
  isConfirmedEnded({ number, agent, session }: TaskRecord): boolean {
    return this.#ended.has(number) || (this.#sessions.get(agent) ?? 0) > session;
  }

  /** The running voters of a cluster, by the most recent log among its running members; none unless they are a quorum. */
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
   * The revision of the committed entries that a member holds durably; 0 for none. An entry counts once an entry of the
   * committing leader's term follows it: before that, a more recent log may lack it (figure 8 of the Raft paper).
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
    this.#runs.set(`member-${number}`, { task, isAlive: true, isHarmed: false, raft: null, baseIndex: 0, terms: [0] });
  }

  #follow(run: Run, raft: RaftStateRecord, timeUs: number): void {
    const { change, role, commit, term } = raft;
    run.raft = raft;
    if (change !== null) {
      if (change.kind === "suffix") run.terms.length = change.from - run.baseIndex;
      else [run.baseIndex, run.terms] = [change.baseIndex, [change.baseTerm]];
      for (const entry of change.entries) run.terms.push(entry.term);
    }
    const { commits, lastIndex } = this.#clusters.get(run.task.generation)!; // its first member has started
    if (role !== "leader" || commit <= (commits.at(-1)?.index ?? 0) || run.terms[commit - run.baseIndex] !== term)
      return;
    commits.push({ index: commit, term });
    // An entry from before may still be committed, by acknowledgements that were under way.
    if (lastIndex !== null && commit > lastIndex)
      this.#fail(`cluster ${run.task.generation} commits a new entry after a later cluster has started.`, timeUs);
  }
}

function lastIndexOf({ baseIndex, terms }: Run): number {
  return baseIndex + terms.length - 1;
}
