/**
 * Code behind a size that no run crosses is never tested. size-constants/<system>.tsv therefore accounts for each such
 * constant of a core system. A row has a file, one or more of its constants, and then `goal` with the name of the goal
 * whose runs cross them, or `none` with the reason why no run can or needs to.
 */
import { globSync } from "tinyglobby";
import { describe, expect, it } from "vitest";
import { readPage, repository } from "../docs/pages.ts";
import { SOURCES } from "./sources.ts";

const DECLARATION = /^(?:export )?const ([A-Z][A-Z_0-9]*)(?:: (number|Knob) = | = \d)/gm;
const SIZE_NAME = /_(MAX|MIN|KEPT)$|^(FEW|MANY|SLACK|PIECE|PART|SLICE)(_|$)/;
const TIME_OR_RATIO = /(^|_)(US|MS|SECONDS?|TIMEOUTS?|TICKS|ROUNDS|HEARTBEATS)(_|$)|_(SHARE|FACTOR)$/;

function sourcesIn(folder: string): [file: string, text: string][] {
  return [...SOURCES].filter(([file]) => file.startsWith(`${folder}/`));
}

/** Returns the numeric constants that are knobs, are named like a limit, or are compared with something. */
function constantsOf(system: string): { id: string; name: string; isKnob: boolean }[] {
  const sources = sourcesIn(`systems/${system}`);
  const isCompared = (name: string, text: string): boolean =>
    new RegExp(` [<>]=? ([\\w.#]+ \\* )?${name}\\b|\\b${name} [<>]=? |Math\\.m(in|ax)\\([^;]*\\b${name}\\b`).test(text);
  return sources.flatMap(([file, text]) =>
    [...text.matchAll(DECLARATION)].flatMap(([declaration, name = "", type]) => {
      const users = declaration.startsWith("export") ? sources.map(([, each]) => each) : [text];
      const isSize =
        !TIME_OR_RATIO.test(name) && (SIZE_NAME.test(name) || users.some((each) => isCompared(name, each)));
      const id = `${file.slice(`systems/${system}/`.length)} ${name}`;
      return type === "Knob" || isSize ? [{ id, name, isKnob: type === "Knob" }] : [];
    }),
  );
}

const scenarios = sourcesIn("scenarios").map(([, text]) => text);

it("finds a limit by its name or by a comparison, and leaves times out", () => {
  const ids = constantsOf("kv").map(({ id }) => id);
  expect(ids).toEqual(expect.arrayContaining(["client.ts REQUESTERS_MAX", "value.ts LONG_BYTES"]));
  expect(ids).not.toContain("requester.ts BACKOFF_US_MAX");
});

describe.each(globSync("tests/lint/size-constants/*.tsv", { cwd: repository }).sort())("%s", (table) => {
  const constants = constantsOf(/([\w-]+)\.tsv$/.exec(table)![1]!);
  const rows = readPage(table)
    .split("\n")
    .filter((line) => line !== "")
    .flatMap((line) => {
      const [file, names = "", how, text = ""] = line.split("\t");
      return names.split(" ").map((name) => ({ id: `${file} ${name}`, how, text }));
    });

  it("has each size constant once, and nothing else", () => {
    expect(rows.map(({ id }) => id).sort()).toEqual(constants.map(({ id }) => id).sort());
  });

  it("names a goal that exists, or gives a reason", () => {
    const isMet = ({ how, text }: (typeof rows)[number]): boolean =>
      how === "goal" ? scenarios.some((source) => source.includes(`"${text}"`)) : how === "none" && text.endsWith(".");
    expect(rows.filter((row) => !isMet(row))).toEqual([]);
  });

  it("has a goal for each knob", () => {
    const withGoal = new Set(rows.filter(({ how }) => how === "goal").map(({ id }) => id));
    expect(constants.filter(({ id, isKnob }) => isKnob && !withGoal.has(id))).toEqual([]);
  });
});
