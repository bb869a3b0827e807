/** Turns the B-link tree's observations into sentences for the explanation of a failure. */
import { childOf, Mirror } from "../../checkers/blink/mirror.ts";
import type { BlinkRecords, ExtraRecords, PageChange, Step } from "../../checkers/blink/record.ts";
import { showBytes } from "../../checkers/storage/describe.ts";
import type { Sentence, Sentences } from "../../run/definition/sentences.ts";
import { keyText, storageSentences } from "../storage/sentences.ts";

const VERBS: { readonly [step in Step]: string } = {
  create: "creates a tree",
  write: "writes",
  consolidate: "consolidates a page",
  split: "splits a page",
  grow: "adds a level",
  link: "links a page",
  unlink: "unlinks a page",
  merge: "merges pages",
  shrink: "removes a level",
  ids: "reserves ids",
};

type Marks = { readonly [mark: `blink.${string}`]: null };

export function blinkSentences(): Sentences<BlinkRecords & ExtraRecords & Marks> {
  const mirror = new Mirror();
  let ends: number[] = [];
  const changeText = (change: PageChange): readonly string[] => {
    const page = `page ${change.page}`;
    switch (change.type) {
      case "base": {
        const { low, high, right, entries } = change.image;
        const bounds = `[${keyText(low)}, ${right === 0 ? "∞" : keyText(high)})`;
        return [`${page} covers ${bounds} with ${entries.length} keys`];
      }
      case "put": {
        const isIndex = (mirror.pages.get(change.page)?.level ?? 0) > 0;
        const key = keyText(change.key);
        return [isIndex ? `${page} points to page ${childOf(change.value)} from ${key}` : `${page} gets ${key}`];
      }
      case "remove":
        return [`${page} loses ${keyText(change.key)}`];
      case "free":
        return [`${page} is freed`];
      default:
        return [];
    }
  };
  return {
    ...storageSentences(),
    "blink-step": (record) => {
      const before = mirror.step(record);
      ends.push(record.end);
      const sentenceOf = (changes: readonly PageChange[]): Sentence => {
        const pages = changes.flatMap(({ type, page }) => (type === "other" ? [] : [page]));
        const keys = changes.flatMap((change) => {
          if ("key" in change) return [change.key];
          if (change.type !== "base") return [];
          return [...(before.get(change.page)?.entries ?? []), ...change.image.entries].map(([key]) => key);
        });
        const text = [VERBS[record.step], changes.flatMap(changeText).join("; ")].filter(Boolean).join(": ");
        return { text, about: [...pages.map((page) => `page ${page}`), ...keys.map(showBytes)] };
      };
      if (record.step === "write") return record.changes.map((change) => sentenceOf([change]));
      return record.step === "ids" ? { text: VERBS.ids, about: ["id"] } : sentenceOf(record.changes);
    },
    "blink-open": (record) => {
      const total = record.directory === mirror.directory ? ends.length : 0;
      ends = ends.slice(0, total).filter((end) => end <= record.end);
      mirror.open(record);
      return `opens ${record.directory}${total === 0 ? "" : `, and keeps ${ends.length} of its ${total} logged steps`}`;
    },
    "blink-call": (record) => {
      if (record.type === "id")
        return { text: `generates the id ${record.value}`, about: ["id", `id ${record.value}`] };
      const about = [`subscriber ${record.id}`];
      if (record.type === "event")
        return { text: `sends ${keyText(record.key)} to ${about[0]}`, about: [...about, showBytes(record.key)] };
      const prefix = record.type === "subscribed" ? ` to ${keyText(record.prefix)} in ${record.space}` : "";
      return { text: `has ${about[0]} ${record.type}${prefix}`, about };
    },
    "blink-close": ({ pages, sizeOnDisk }) => `closes the store with ${pages} pages in ${sizeOnDisk} bytes`,
    "blink.checkpoint": () => "takes a checkpoint",
    "blink.segment-deleted": () => "deletes a log segment",
    "blink.torn-tail": () => "drops a torn end of its log",
    "blink.torn-watermark": () => "finds a torn watermark",
    "blink.recovered-split": () => "finishes a split that a crash interrupted",
    "blink.merge-abandoned": () => "abandons a merge",
  };
}
