/**
 * The specification of a replica that holds many CRDT objects by key. Each object must satisfy its own specification,
 * and a read must list exactly the keys that were updated.
 */
import type { PlainJson } from "../history.ts";
import type { Call, CrdtSpec, UpdateRecord } from "./record.ts";
import { groupBy } from "./sets.ts";

/**
 * Returns a specification that checks each key with the specification `object`. A call's value serves as both the key
 * and the value of the call on that object. Reads return [key, value] pairs.
 */
export function keyedSpec(name: string, object: CrdtSpec): CrdtSpec {
  return {
    name,
    judge: (view, value) => {
      const shown = new Map(value as readonly (readonly [string, PlainJson])[]);
      const byKey = groupBy(view.updates, ({ call }) => call.key ?? "");
      for (const key of shown.keys()) {
        const isPossible = byKey.has(key) || view.unanswered.some((call) => call.key === key);
        if (!isPossible) return `shows key ${key}, which no operation updated`;
      }
      for (const [key, updates] of byKey) {
        const found = shown.get(key);
        if (found === undefined) return `has lost key ${key}`;
        const unanswered = view.unanswered.filter((call) => call.key === key).map(onObject);
        const wrong = object.judge({ updates: updates.map(updateOnObject), unanswered }, found);
        if (wrong !== null) return `at key ${key} ${wrong}`;
      }
      return null;
    },
    ...judgeDeclinedBy(object),
    ...(object.judgeUpdates === undefined ? {} : { judgeUpdates: object.judgeUpdates }),
    ...(object.judgeReads === undefined ? {} : { judgeReads: object.judgeReads }),
  };
}

function judgeDeclinedBy({ judgeDeclined }: CrdtSpec): Pick<CrdtSpec, "judgeDeclined"> {
  if (judgeDeclined === undefined) return {};
  return {
    judgeDeclined: (declined, { updates, spoken }) => {
      const { call } = declined;
      const ofKey = (list: readonly UpdateRecord[]): UpdateRecord[] =>
        list.filter((update) => update.call.key === call.key).map(updateOnObject);
      return judgeDeclined({ ...declined, call: onObject(call) }, { updates: ofKey(updates), spoken: ofKey(spoken) });
    },
  };
}

/** Returns the call that a keyed store makes on the object. */
export function onObject({ f, value }: Call): Call {
  return { f, key: String(value), value };
}

function updateOnObject(update: UpdateRecord): UpdateRecord {
  return { ...update, call: onObject(update.call) };
}
