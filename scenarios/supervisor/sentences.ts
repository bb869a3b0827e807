/** Turns the supervisor's observations into sentences for the explanation of a failure. */
import type { SupervisorRecords, TaskRecord } from "../../checkers/supervisor/record.ts";
import type { Sentence, Sentences } from "../../run/definition/sentences.ts";

export function supervisorSentences(): Sentences<SupervisorRecords> {
  const last = new Map<string, string>();
  /**
   * Returns the sentence only if it differs from the last one about `subject`, because polling repeats most records.
   */
  const ifChanged = (subject: string, text: string, ...about: string[]): Sentence[] => {
    const isNew = last.get(subject) !== text;
    last.set(subject, text);
    return isNew ? [{ text, about }] : [];
  };
  const of = (task: TaskRecord, text: string): Sentence => ({
    text,
    about: [name(task), `cluster ${task.generation}`],
  });
  return {
    "supervisor.decided": ({ generation, isFencing, tasks }) => [
      ...ifChanged(
        "cluster",
        `decides to ${isFencing ? "fence the old tasks and reseed" : "run"} cluster ${generation}`,
        `cluster ${generation}`,
      ),
      ...tasks.flatMap((task) => {
        const text = `records ${name(task)} on ${task.agent} as ${task.role}${task.hasEnded ? ", ended" : ""}`;
        return ifChanged(name(task), text, name(task), `cluster ${task.generation}`);
      }),
    ],
    "supervisor.started": ({ task, start }) => {
      const how = start.kind === "reseed" ? `reseed from ${name(start.from)}` : start.kind;
      return of(task, `starts ${name(task)} of cluster ${task.generation} (${how})`);
    },
    "supervisor.round": ({ view }) =>
      view &&
      ifChanged(
        "view",
        `sees cluster ${view.generation} as ${view.isHealthy ? "healthy" : "unhealthy"} in phase ${view.phase}${view.waitsFor && `, waiting for ${view.waitsFor}`}`,
        `cluster ${view.generation}`,
      ),
    "supervisor.command": (command) =>
      "task" in command
        ? of(command.task, `sends "${command.call}" for ${name(command.task)} on ${command.task.agent}`)
        : `sends "${command.call}" for member ${command.id}`,
    "supervisor.answer": (answer) => {
      if (answer.call === "members") {
        const members = answer.members.map(
          ({ id, peerUrl, isLearner }) => `${id} at ${peerUrl}${isLearner ? " (learner)" : ""}`,
        );
        return ifChanged("members", `gets the members ${members.join(", ")}`);
      }
      if (answer.call === "survey")
        return answer.reports.flatMap(({ agent, ended }) =>
          ended.flatMap((n) => ifChanged(`end ${n}`, `learns from ${agent} that task ${n} has ended`, `task ${n}`)),
        );
      const task = name(answer.task);
      if (answer.call !== "status") return of(answer.task, `gets "${answer.call}" confirmed for ${task}`);
      return ifChanged(`status ${task}`, `learns that ${task} has ${answer.hasLeader ? "a" : "no"} leader`, task);
    },
    "nested.life": ({ label, isAlive }) => (isAlive ? null : { text: `ends ${taskOf(label)}`, about: [taskOf(label)] }),
    "nested/etcd.applied": ({ label, data: { revision } }) =>
      ifChanged(
        `revision ${label}`,
        `has ${taskOf(label)} at revision ${revision}`,
        taskOf(label),
        `revision ${revision}`,
      ),
    "nested/raft.state": ({ label, data: { role, term } }) =>
      role === "leader"
        ? ifChanged(label, `has ${taskOf(label)} elected as leader of term ${term}`, taskOf(label))
        : null,
  };
}

function name({ number }: TaskRecord): string {
  return `task ${number}`;
}

function taskOf(label: string): string {
  return label.replace("member-", "task ");
}
