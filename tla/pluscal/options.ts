/** Parses the translator's options from the line `PlusCal options (…)`, which may be anywhere in the file. */
import { spanAt } from "../syntax/lexer.ts";
import { refuse } from "./ast.ts";

export type Options = {
  fairness?: "wf" | "sf" | "wfNext" | "nof";
  wantsTermination?: boolean;
  addsLabels?: boolean;
  labelRoot: string;
  lineWidth: number;
  /** Whether Next allows stuttering once all processes are done. By default it does if the algorithm can terminate. */
  hasDoneDisjunct?: boolean;
  /** True to declare `pc` even if it is not needed, as translations did before version 1.5 of PlusCal. */
  keepsPc?: boolean;
  /**
   * True to imitate the official translator, which evaluates S in a process set's `x \in S` for only one chosen
   * process.
   */
  choosesSelf?: boolean;
};

const KNOWN =
  "wf, sf, wfNext, nof, termination, noDoneDisjunct, label, reportLabels, labelRoot, lineWidth, version, nocfg";

export function readOptions(text: string, module: string): Options {
  const options: Options = { labelRoot: "Lbl_", lineWidth: 78 };
  const found = /PlusCal\s+options\s*\(([^()]*)\)/.exec(text);
  if (found === null) return options;
  const place = { span: spanAt(text, module, found.index) };
  const words = (found[1]!.match(/[^\s,]+/g) ?? []).reverse();
  while (words.length > 0) {
    const word = words.pop()!.replace(/^-/, "");
    const argument = (pattern: RegExp, what: string): string =>
      pattern.exec(words.pop() ?? "")?.[0] ?? refuse(place, `the PlusCal option ${word} needs ${what}`);
    if (word === "wf" || word === "sf" || word === "wfNext" || word === "nof") {
      if (options.fairness !== undefined) refuse(place, "only one of the options wf, sf, wfNext and nof can be given");
      options.fairness = word;
    } else if (word === "termination") options.wantsTermination = true;
    else if (word === "noDoneDisjunct" || word === "noDoneDisj") options.hasDoneDisjunct = false;
    else if (word === "label" || word === "reportLabels") options.addsLabels = true;
    else if (word === "labelRoot") options.labelRoot = argument(/^[A-Za-z_]\w*$/, "a name");
    else if (word === "lineWidth") options.lineWidth = Number(argument(/^\d+$/, "a number"));
    else if (word === "version") options.keepsPc = /^1\.[0-4]$/.test(argument(/^\d+(\.\d+)?$/, "a number"));
    else if (word !== "nocfg")
      refuse(place, `unknown PlusCal option ${JSON.stringify(word)}; the options are ${KNOWN}`);
  }
  if (options.wantsTermination) options.fairness ??= "wf";
  return options;
}
