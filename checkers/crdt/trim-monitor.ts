/**
 * Checks that trimmed history is final. Once any replica has trimmed its history up to a logical time, no replica may
 * make an update at or below that time, or hold an update from that period which the trimming replica lacked.
 *
 * Comparing states would not be enough, because a late update may happen to change nothing.
 */
import type { Violation } from "../monitor.ts";
import { type Contents, holds, nameOf, type UpdateId } from "./contents.ts";

type Stamped = { readonly id: UpdateId; readonly time: number };

export class TrimMonitor {
  readonly violations: Violation[] = [];
  readonly #updates: Stamped[] = [];
  /**
   * The updates that a replica lacked when it trimmed past their time, so that no replica may hold them again. Each
   * entry also names that replica and its trim time.
   */
  readonly #final: Map<string, { readonly update: Stamped; readonly replica: string; readonly time: number }> =
    new Map();
  #latest: { readonly replica: string; readonly time: number } = { replica: "", time: 0 };

  made(replica: string, id: UpdateId, time: number): void {
    this.#updates.push({ id, time });
    if (time > this.#latest.time) return;
    const trimmed = `${this.#latest.replica} had trimmed up to ${this.#latest.time}`;
    this.violations.push({ message: `${replica} made ${nameOf(id)} at time ${time}, when ${trimmed}.` });
  }

  /**
   * Checks a replica that holds `contents` and has trimmed its history up to logical time `time`. A time of 0 means
   * that it has trimmed nothing.
   */
  observe(replica: string, contents: Contents, time: number): void {
    for (const { update, ...by } of this.#final.values()) {
      if (!holds(contents, update.id)) continue;
      const lacked = `${by.replica} trimmed up to ${by.time} without it`;
      this.violations.push({
        message: `${replica} holds ${nameOf(update.id)} of time ${update.time}, but ${lacked}.`,
      });
    }
    if (time <= this.#latest.time) return;
    for (const update of this.#updates) {
      const isOld = update.time > this.#latest.time && update.time <= time;
      if (isOld && !holds(contents, update.id)) this.#final.set(nameOf(update.id), { update, replica, time });
    }
    this.#latest = { replica, time };
  }
}
