/** The scenario `crdt-lists`, which tests replicated lists and texts under faults. */
import { type Interleaving, listSpec } from "../../checkers/crdt/lists.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Random } from "../../sim/random.ts";
import { LIST_KINDS } from "../../systems/crdt-store/lists.ts";
import { type CrdtType, crdtScenario, type PlannedCall } from "./base.ts";
import type { Scenario, ScenarioContext } from "../../run/scenario.ts";
import { listed } from "./index.ts";

const SETTINGS = {
  deletePerMille: { kind: "choice", of: [0, 0, 100, 250, 400], about: "share of deletions among updates" },
  typingPerMille: {
    kind: "integer",
    min: 0,
    max: 900,
    about: "share of inserts next to the same client's previous insert",
  },
  isBackward: { kind: "boolean", truePerMillion: 400_000, about: "clients type backwards" },
} as const;

type ListContext = ScenarioContext<typeof SETTINGS>;

/**
 * Maximum number of elements in one insert. Element `i` of the call with number `serial` has the unique value `serial *
 * RUN_MAX + i`.
 */
const RUN_MAX = 3;

function call(random: Random, serial: number, { settings, clients }: ListContext): PlannedCall {
  const place = random.between(0, 1000);
  if (random.chance(settings.deletePerMille * 1000))
    return { f: "delete", value: { place, count: random.between(1, 4) } };
  const elements = elementsOf(serial);
  // Serial numbers are assigned to the clients round-robin, so this is the serial of the same client's previous call.
  const before = serial - clients.length;
  const isTyping = before >= 0 && random.chance(settings.typingPerMille * 1000);
  if (!isTyping) return { f: "insert", value: { elements, place } };
  return settings.isBackward
    ? { f: "insert", value: { elements, place, before: elementsOf(before)[0]! } }
    : { f: "insert", value: { elements, place, behind: elementsOf(before).at(-1)! } };
}

/** Returns the unique elements that the call with this serial number inserts: between one and `RUN_MAX` of them. */
function elementsOf(serial: number): number[] {
  return Array.from({ length: 1 + (serial % RUN_MAX) }, (_, i) => serial * RUN_MAX + i);
}

/**
 * Rewrites a list call so that it names elements from an earlier read instead of only a position. An insert goes behind
 * the element that preceded its position in that read, and a delete names the elements that were there.
 */
function resolve(value: PlainJson, read: PlainJson): PlainJson {
  const shown = read as readonly number[];
  const { place, elements, count } = value as { place: number; elements?: number[]; count?: number };
  const position = Math.floor((place * shown.length) / 1000);
  if (elements === undefined)
    return { place, count: count ?? 1, elements: shown.slice(position, position + (count ?? 1)) };
  const left = shown[position - 1];
  return { elements, place, ...(left === undefined ? {} : { behind: left }) };
}

/**
 * The call that must succeed after healing. It is a delete, because a call without a response is retried then, and a
 * retried insert would add its element twice.
 */
const always = (): PlannedCall => ({ f: "delete", value: { place: 0, count: 1 } });

function listType(name: string, promise: Interleaving): CrdtType<typeof SETTINGS> {
  return {
    kind: LIST_KINDS[name]!,
    spec: listSpec(name, promise),
    call,
    always,
    resolve,
    readBasedCalls: ["insert", "delete"],
  };
}

const FUGUE: Interleaving = { forward: true, backward: true };
const RGA: Interleaving = { forward: true };

export const crdtLists: Scenario = crdtScenario({
  ...listed("crdt-lists"),
  settings: SETTINGS,
  appliesAnyOrder: true,
  types: {
    "fugue-list": listType("fugue-list", FUGUE),
    "fugue-text": listType("fugue-text", FUGUE),
    "rga-list": listType("rga-list", RGA),
    "rga-text": listType("rga-text", RGA),
    "identifier-list": listType("identifier-list", {}),
    "identifier-text": listType("identifier-text", {}),
    "grow-list": {
      ...listType("grow-list", { isGrowOnly: true }),
      call: (random, serial, context) => insertOnly(random, serial, context),
    },
  },
});

function insertOnly(random: Random, serial: number, context: ListContext): PlannedCall {
  return call(random, serial, { ...context, settings: { ...context.settings, deletePerMille: 0 } });
}
