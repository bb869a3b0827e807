/**
 * Finds the first step of a run at which a replica goes wrong, and the steps that explain it. Monitors often notice only
 * a later effect, such as two digests that differ. The rules are theirs, applied to every change of a state.
 */
import {
  type Contents,
  covers,
  describeContents,
  FOLDER,
  firstMissing,
  holds,
  keyOfContents,
  nameOf,
  namesOf,
} from "../../checkers/crdt/contents.ts";
import type { CrdtSpec } from "../../checkers/crdt/record.ts";
import { checkReplicas } from "../../checkers/crdt/replicas.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Sentence } from "../../run/definition/sentences.ts";
import { decodeState } from "../../systems/crdt/crdt.ts";
import { DISKS } from "./disk-watch.ts";
import { contentsOf } from "./history.ts";
import { differences, plainDecoded } from "./states.ts";
import type { Started } from "./tap.ts";
import { added, subjectsIn, type Updates } from "./updates.ts";

/** A replica's object after one change. */
export type Version = {
  readonly host: string;
  readonly key: string;
  readonly holds: Contents;
  readonly trimmed: string;
  readonly hash: string;
  readonly value: PlainJson;
  /** The state in memory, as plain data. */
  readonly state: unknown;
  readonly before: Version | undefined;
  /** The change, and then what the replica had received for it. */
  readonly sentences: readonly Sentence[];
};

export type Flaw = {
  readonly text: string;
  /** The updates that the step is about. */
  readonly news: readonly string[];
  /** The state of the replica, and that of another with which it disagrees. */
  readonly sides: readonly (Version | undefined)[];
  readonly received?: readonly Sentence[];
  /** The folder whose files are wrong. The other updates are then of no interest. */
  readonly folder?: string;
};

/** The rules about pairs of updates take cubic time when they are checked at every step. */
const PAIRED_UPDATES_MAX = 64;
/** How many updates, and how many earlier versions of each side, explain a wrong step. */
const UPDATES_MAX = 6;
const VERSIONS_MAX = 4;

export class Audit {
  readonly #updates: Updates;
  readonly #versions: Map<string, Version> = new Map();
  /** By key and updates, the first version of each trim point. */
  readonly #twins: Map<string, readonly Version[]> = new Map();
  #isOver = false;
  #hasLossyEncoding = false;

  constructor(updates: Updates) {
    this.#updates = updates;
  }

  latest(host: string, key: string): Version | undefined {
    return this.#versions.get(`${host} ${key}`);
  }

  /** Returns the sentences of what is wrong with it. `decoded`: what the state's encoding decodes to. */
  add(version: Version, news: readonly string[], decoded: () => unknown, spec: CrdtSpec): readonly Sentence[] {
    const { host, key, trimmed, state } = version;
    this.#versions.set(`${host} ${key}`, version);
    const lost = this.#isOver || this.#hasLossyEncoding ? null : encodingFlaw(state, decoded());
    // It may have no effect for a long time, so the search continues for the step at which it has one.
    this.#hasLossyEncoding ||= lost !== null;
    const ofEncoding = lost === null ? [] : [this.#sentenceOf({ text: lost, news, sides: [version] })];
    const ofState = this.check(() => {
      const twins = this.#twinsOf(key, version.holds);
      const twin = twins.find((each) => each.trimmed === trimmed) ?? version;
      if (twin === version) this.#twins.set(`${key} ${keyOfContents(version.holds)}`, [...twins, version]);
      const texts = this.#broken(version, spec).map((text) => `breaks the specification: ${text}`);
      if (twin.hash === version.hash) return texts.length === 0 ? null : { text: texts[0]!, news, sides: [version] };
      const other = twin.host === host ? `${host} before` : twin.host;
      const differing = differences(state, twin.state, [`at ${host}`, `at ${other}`]) || "in its encoding";
      const text = [...texts, `differs from ${other}, which had the same updates: ${differing}`].join("; it also ");
      return { text, news, sides: [version, twin] };
    });
    return [...ofEncoding, ...ofState];
  }

  /** Compares a disk with what its replica counts as synced, and with the states that replicas have had. */
  checkDisk(host: string, key: string, synced: Contents, { probe }: Started): readonly Sentence[] {
    return this.check(() => {
      const disk = DISKS.get(probe)?.() ?? null;
      if (disk === null) return null;
      const lacking = firstMissing(disk.holds, synced);
      if (lacking !== null) {
        const held = describeContents(new Map([...disk.holds].filter(([actor]) => synced.has(actor))));
        const text = `counts ${nameOf(lacking)} as synced, but a power loss now would leave it ${held}, in the files ${disk.paths.join(" ")}`;
        return { text, news: [nameOf(lacking)], sides: [this.latest(host, key)], folder: FOLDER };
      }
      for (const { key, seen, stateHash, bytes } of disk.stored) {
        const contents = contentsOf(seen, key);
        const twins = this.#twinsOf(key, contents);
        if (twins.length === 0 || twins.some(({ hash }) => hash === stateHash)) continue;
        const stored = plainDecoded(() => decodeState(probe.service.type, bytes));
        const differing = differences(stored, twins.at(-1)!.state, ["on disk", `at ${twins.at(-1)!.host}`]);
        const text = `has stored a whole state with ${describeContents(contents)} that no replica had: ${differing}`;
        return { text, news: [], sides: [twins.at(-1), this.latest(host, key)], folder: FOLDER };
      }
      return null;
    });
  }

  #twinsOf(key: string, contents: Contents): readonly Version[] {
    return this.#twins.get(`${key} ${keyOfContents(contents)}`) ?? [];
  }

  /** The sentence of the flaw that `find` returns, unless an earlier step was wrong. */
  check(find: () => Flaw | null): readonly Sentence[] {
    const flaw = this.#isOver ? null : find();
    this.#isOver ||= flaw !== null;
    return flaw === null ? [] : [this.#sentenceOf(flaw)];
  }

  #sentenceOf(flaw: Flaw): Sentence {
    const { text, news, received = [], folder } = flaw;
    const sides = flaw.sides.flatMap((each) => each ?? []);
    const involved = folder === undefined ? this.#involved(flaw, sides) : news;
    const histories = sides.map((side) => versionsWith(side, involved));
    const earlier = Array.from({ length: VERSIONS_MAX }, (_, i) => histories.flatMap((each) => each[i] ?? [])).flat();
    const causes = [
      ...received,
      ...sides.flatMap(({ sentences }) => sentences),
      ...this.#updates.sentencesOf(involved),
      ...earlier.map(({ sentences }) => sentences[0]!),
      // What a replica without updates receives is its next state.
      ...earlier.flatMap(({ sentences, before }) => (before?.holds.size ? sentences.slice(1) : [])),
    ];
    return this.#updates.say(text, involved, { isWrong: true, causes, about: folder === undefined ? [] : [folder] });
  }

  /** First the updates that touch what the flaw names, then those of its step and their likes, then the latest. */
  #involved({ text, news }: Flaw, sides: readonly Version[]): readonly string[] {
    const updates = this.#updates;
    const named = new Set(subjectsIn(text));
    const touched = new Set(news.slice(0, 2).flatMap((name) => updates.subjectsOf(name)));
    const has = (name: string, set: ReadonlySet<string>): number =>
      Number([name, ...updates.subjectsOf(name)].some((each) => set.has(each)));
    const rank = (name: string): number => 2 * has(name, named) + Number(news.includes(name)) + has(name, touched);
    return updates.records
      .filter(({ id }) => news.includes(nameOf(id)) || sides.some((side) => holds(side.holds, id)))
      .map(({ id }) => nameOf(id))
      .reverse()
      .sort((x, y) => rank(y) - rank(x))
      .slice(0, UPDATES_MAX);
  }

  /** Treats the version and the one before it as two reads. */
  #broken(version: Version, spec: CrdtSpec): readonly string[] {
    const { host, key, before } = version;
    const reads = [before !== undefined && !covers(before.holds, version.holds) ? before : undefined, version]
      .flatMap((each) => (each?.holds.size ? each : []))
      .map(({ holds, value }) => ({ holds, value: key === "" ? value : [[key, value]] }))
      .map((read) => ({ ...read, replica: host, state: null, trimmed: "", timeUs: 0 }));
    const updates = this.#updates.records;
    const { judgeUpdates: _, ...unpaired } = spec;
    const rules = updates.length > PAIRED_UPDATES_MAX ? unpaired : spec;
    const verdict = checkReplicas({ updates, unanswered: [], reads }, rules);
    if (verdict.kind !== "invalid") return [];
    const { lines, differences: found = [] } = verdict.evidence;
    const text = found.map((each) => each.text).join("; ") || lines[0]!.replace(/^\S+ at \S+ ms (.*)\.$/, "it $1");
    return [text.replaceAll('"', "")];
  }
}

function encodingFlaw(state: unknown, decoded: unknown): string | null {
  if (typeof decoded === "string") return `has a state whose encoding is ${decoded}`;
  const lost = differences(withoutDeferred(state), withoutDeferred(decoded), ["in memory", "when decoded"]);
  return lost === "" ? null : `has a state that changes when it is encoded and decoded: ${lost}`;
}

/** A nested value may keep a deferred remove that has been settled, which no encoding has. */
function withoutDeferred(state: unknown): unknown {
  if (!(state instanceof Map)) return state;
  const fields = [...state].map(([name, each]) => [name, withoutDeferred(each)] as const);
  return new Map(fields.filter(([name, each]) => name !== "deferred" && !(each instanceof Map && each.size === 0)));
}

/** The earlier versions that brought one of these updates, or changed the state without any; the latest first. */
function versionsWith(last: Version, names: readonly string[]): readonly Version[] {
  const versions: Version[] = [];
  for (let at = last.before; at !== undefined; at = at.before) {
    const news = namesOf(added(at.holds, at.before?.holds));
    const isChanged = at.before !== undefined && at.hash !== at.before.hash;
    if (news.length === 0 ? isChanged : news.some((name) => names.includes(name))) versions.push(at);
  }
  return versions;
}
