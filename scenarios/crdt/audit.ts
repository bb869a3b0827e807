/**
 * Finds the first step of a run at which a replica goes wrong, and the steps that explain it. Monitors often notice
 * only a later effect, such as two digests that differ. The audit applies the monitors' rules to every change of a
 * state.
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

/** A snapshot of one object at one replica, taken after a change of its state. */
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
  /**
   * The explanation's sentences for this version: first the change itself, then the received messages that caused it.
   */
  readonly sentences: readonly Sentence[];
};

export type Flaw = {
  readonly text: string;
  /** The ids of the updates that the wrong step involved. */
  readonly news: readonly string[];
  /**
   * The versions to explain: the state of the wrong replica and, if there is one, the state with which it disagrees.
   */
  readonly sides: readonly (Version | undefined)[];
  readonly received?: readonly Sentence[];
  /** Set if the flaw is in the files of this folder. The explanation then omits all updates except those in `news`. */
  readonly folder?: string;
};

/**
 * Above this many updates, the audit skips the specification's `judgeUpdates`. It compares pairs of updates, so running
 * it at every step takes cubic time.
 */
const PAIRED_UPDATES_MAX = 64;
/**
 * The explanation of a wrong step cites at most this many updates, and at most `VERSIONS_MAX` earlier versions of each
 * replica involved.
 */
const UPDATES_MAX = 6;
const VERSIONS_MAX = 4;

export class Audit {
  readonly #updates: Updates;
  readonly #versions: Map<string, Version> = new Map();
  /**
   * For each object key and set of updates, the first version seen at each trim point. Later versions must have the
   * same state.
   */
  readonly #twins: Map<string, readonly Version[]> = new Map();
  #isOver = false;
  #hasLossyEncoding = false;

  constructor(updates: Updates) {
    this.#updates = updates;
  }

  latest(host: string, key: string): Version | undefined {
    return this.#versions.get(`${host} ${key}`);
  }

  /**
   * Records and checks a new version of a replica's state. Returns sentences that describe its flaws, if any. `news`
   * has the ids of its new updates, and `decoded` returns the state after encoding and decoding it.
   */
  add(version: Version, news: readonly string[], decoded: () => unknown, spec: CrdtSpec): readonly Sentence[] {
    const { host, key, trimmed, state } = version;
    this.#versions.set(`${host} ${key}`, version);
    const lost = this.#isOver || this.#hasLossyEncoding ? null : encodingFlaw(state, decoded());
    // A lossy encoding may stay harmless for a long time. So it is reported once, and the audit continues to look for
    // the first wrong state.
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

  /**
   * Checks that a disk holds the updates that its replica counts as synced, and stores only states that replicas have
   * had. Returns a sentence for the first flaw, if any.
   */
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

  /**
   * Calls `find` and returns a sentence for the flaw that it finds. Returns nothing once a flaw has been reported,
   * because only the first wrong step matters.
   */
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
      // Omit the messages that an empty replica received, because they only repeat its next state.
      ...earlier.flatMap(({ sentences, before }) => (before?.holds.size ? sentences.slice(1) : [])),
    ];
    return this.#updates.say(text, involved, { isWrong: true, causes, about: folder === undefined ? [] : [folder] });
  }

  /**
   * Returns the ids of the updates that best explain a flaw. Updates that touch something named in the flaw's text rank
   * first, then the step's new updates and others on the same subjects, then the most recent.
   */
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

  /**
   * Checks a version against the type's specification by treating it as a read, and returns the violation's text, if
   * any. The previous version is included as a second read if this version adds updates.
   */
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

/**
 * Returns a copy of a plain state without its deferred removes and empty maps. In memory, a nested value may keep a
 * deferred remove that is already resolved, which the encoding omits.
 */
function withoutDeferred(state: unknown): unknown {
  if (!(state instanceof Map)) return state;
  const fields = [...state].map(([name, each]) => [name, withoutDeferred(each)] as const);
  return new Map(fields.filter(([name, each]) => name !== "deferred" && !(each instanceof Map && each.size === 0)));
}

/**
 * Returns the versions before `last` that added one of the named updates, or that changed the state without adding any
 * update. The newest is first.
 */
function versionsWith(last: Version, names: readonly string[]): readonly Version[] {
  const versions: Version[] = [];
  for (let at = last.before; at !== undefined; at = at.before) {
    const news = namesOf(added(at.holds, at.before?.holds));
    const isChanged = at.before !== undefined && at.hash !== at.before.hash;
    if (news.length === 0 ? isChanged : news.some((name) => names.includes(name))) versions.push(at);
  }
  return versions;
}
