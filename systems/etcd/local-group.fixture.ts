/**
 * A single-member `Group` without a log, which runs the store behind the handler without Raft. It runs store operations
 * one at a time, as an asynchronous engine requires.
 */
import { type MembershipChange, planChange } from "../raft/changes.ts";
import { type Configuration, configurationOf } from "../raft/configuration.ts";
import { CHANGE_ERRORS } from "./cluster.ts";
import type { Engine } from "../storage/engine.ts";
import { run, type Work } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import type { Group, GroupStatus } from "./handler.ts";
import type { Command, Message } from "./messages.ts";
import type { Answers, CommandKind, Store } from "./store.ts";

const STATUS: GroupStatus = { clusterId: "1", memberId: "1", leaderId: "1", term: 1, index: 0, applied: 0 };

export class LocalGroup implements Group {
  readonly #store: Store;
  readonly #engine: Engine;
  /** Runs after each command and before its response, to notify watches. */
  readonly #settle: () => Work<void>;
  #last: Promise<unknown> = Promise.resolve();
  #configuration: Configuration = configurationOf([1]);
  #listeners: (() => void)[] = [];

  constructor(store: Store, engine: Engine, settle: () => Work<void>) {
    this.#store = store;
    this.#engine = engine;
    this.#settle = settle;
  }

  status(): GroupStatus {
    return STATUS;
  }

  async propose<K extends CommandKind>(_kind: K, command: Command): Promise<Message<Answers[K]>> {
    const answer = await this.read(this.#store.apply(command));
    await this.read(this.#settle());
    const listeners = this.#listeners;
    this.#listeners = [];
    for (const listener of listeners) listener();
    return answer as Message<Answers[K]>;
  }

  submit<K extends CommandKind>(kind: K, command: Command): Promise<Message<Answers[K]>> {
    return this.propose(kind, command);
  }

  configuration(): Configuration {
    return this.#configuration;
  }

  /** Applies a membership change by Raft's rules, assuming that no other member ever starts. */
  async changeMembers(change: MembershipChange): Promise<void> {
    const settled = { current: this.#configuration, isCommitted: true, hasCommittedInTerm: true };
    const next = planChange(change, { ...settled, isUp: (id) => id === 1, hasCaughtUp: () => false });
    if (typeof next === "string") throw new EtcdError(CHANGE_ERRORS[next]);
    this.#configuration = next;
  }

  async moveLeader(): Promise<void> {
    throw new EtcdError("bad-transferee");
  }

  async confirm(): Promise<void> {}

  async confirmLead(): Promise<void> {}

  read<T>(work: Work<T | Promise<T>>): Promise<T> {
    const done = this.#last.then(() => run(this.#engine, work)) as Promise<T>;
    // Only the caller sees a rejection. The operations queued behind it still run.
    this.#last = done.catch(() => undefined);
    return done;
  }

  changed(): Promise<void> {
    return new Promise((resolve) => this.#listeners.push(resolve));
  }
}
