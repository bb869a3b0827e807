/**
 * Maps a run to a behaviour of tla/specs/blink/BLinkTree.tla. Each step on the default tree is one action, and the
 * pages after the step are derived from the records that it logged.
 */
import { childOf, Mirror, type MirroredPage } from "../../checkers/blink/mirror.ts";
import type { BlinkRecords, PageChange, StepRecord } from "../../checkers/blink/record.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Specification } from "../../run/scenario.ts";
import type { Observation, PlainValue } from "../../tla/index.ts";
import { Ranks, TOP } from "./ranks.ts";
import type { BlinkSpec } from "./settings.ts";
import { watchTrust } from "./trust.ts";

const ROOT = 2;
const ACTIONS = {
  write: "Write",
  split: "Split",
  grow: "Grow",
  link: "Link",
  unlink: "Unlink",
  merge: "Merge",
  shrink: "Shrink",
  recover: "Recover",
};

function keysOf(change: PageChange): string[] {
  if (change.type !== "base") return "key" in change ? [change.key] : [];
  return [change.image.low, change.image.high, ...change.image.entries.map(([key]) => key)];
}

class Translator {
  readonly mirror = new Mirror();
  readonly #ranks = new Ranks();
  readonly #tell: (observation: Observation) => void;

  constructor(tell: (observation: Observation) => void) {
    this.#tell = tell;
  }

  /** Reports all pages of the default tree as a `recover` event. A tree without a root yet is reported as empty. */
  recover(): void {
    const value = this.#pages();
    this.#tell({ event: "recover", args: [value], changes: [{ variable: "page", value }] });
  }

  step(record: StepRecord): void {
    const { step, changes } = record;
    if (changes.flatMap(keysOf).filter((key) => !this.#ranks.add(key)).length > 0) this.recover();
    if (step === "write") {
      for (const change of changes) this.#write({ ...record, changes: [change] });
      return;
    }
    this.mirror.step(record);
    const [first, second] = changes.map(({ page }) => page) as [number, number];
    if (step === "create" || this.mirror.pages.get(first)?.tree !== ROOT) return;
    if (step === "consolidate") {
      this.#reportPage(step, [], first);
      return;
    }
    const pieces = changes.flatMap((change) => (change.type === "base" && change.page !== ROOT ? [change] : []));
    const ids = pieces.map(({ page }) => page);
    const cuts = pieces.slice(1).map(({ image }) => this.#ranks.of(image.low));
    const args = {
      split: [first, ids.slice(1), cuts],
      grow: [ids, cuts],
      link: [second, first],
      unlink: [second, first],
      merge: [first],
      shrink: [second],
      ids: [],
    };
    this.#tell({ event: step, args: args[step], changes: [{ variable: "page", value: this.#pages() }] });
  }

  #write(record: StepRecord): void {
    this.mirror.step(record);
    const [change] = record.changes as [PageChange & { readonly key: string }];
    if (this.mirror.pages.get(change.page)?.tree === ROOT)
      this.#reportPage("write", [change.page, this.#ranks.of(change.key), change.type === "put"], change.page);
  }

  #reportPage(event: string, args: readonly PlainValue[], id: number): void {
    this.#tell({
      event,
      args,
      changes: [{ variable: "page", path: [id], value: this.#plain(this.mirror.pages.get(id)!) }],
    });
  }

  #pages(): PlainValue {
    const empty = { level: 0, low: 0, high: TOP, right: 0, unlinked: false, entries: new Set<PlainValue>() };
    const pages = new Map<PlainValue, PlainValue>([[ROOT, empty]]);
    for (const [id, page] of this.mirror.pages) if (page.tree === ROOT) pages.set(id, this.#plain(page));
    return pages;
  }

  #plain({ level, low, high, right, isUnlinked, entries }: MirroredPage): PlainValue {
    const ranks = this.#ranks;
    return {
      level,
      low: ranks.of(low),
      high: right === 0 ? TOP : ranks.of(high),
      right,
      unlinked: isUnlinked,
      entries: new Set(entries.map(([key, value]) => [ranks.of(key), level === 0 ? 0 : childOf(value)])),
    };
  }
}

export const SPECIFICATION: Specification<BlinkSpec> = {
  folder: "blink",
  module: "BLinkTree",
  config: () =>
    `SPECIFICATION Spec\nCONSTANTS Key = {} Id = {} Top = ${TOP} Root = ${ROOT}\nINVARIANTS SiblingsTile ParentsAgree KeysAreReachable`,
  mapping: {
    events: {
      start: { kind: "skip" },
      consolidate: { kind: "stutter" },
      ...Object.fromEntries(Object.entries(ACTIONS).map(([event, action]) => [event, { kind: "action", action }])),
    },
    unobserved: "unchanged",
    ghosts: ["present"],
    invariantsEvery: 64,
    predicateEvery: 16,
  },
  observe: (control, { nodes }, tell) => {
    const isTrusted = watchTrust(control, nodes[0]!);
    const translator = new Translator(tell);
    tell({ event: "start" });
    listenTo<BlinkRecords>(control, {
      "blink-open": (record) => {
        translator.mirror.open(record);
        if (isTrusted()) translator.recover();
      },
      "blink-step": (record) => {
        if (isTrusted()) translator.step(record);
      },
    });
  },
};
