/** Parses a guest's stack traces into library calls, with source-mapped locations. */
import { type LibraryCall, OWN } from "../guest-bridge/library-calls.ts";
import { placeInPackage } from "./modules/stacks.ts";
import { GUEST_ROOT } from "./project/project.ts";

const FRAME = new RegExp(`at (?:async )?(?:(.*) \\()?(${GUEST_ROOT}/[^():\\n]+):(\\d+):(\\d+)\\)?$`, "gm");
const IN_PACKAGE = /^.*\/node_modules\/(?=((?:@[^/]+\/)?[^/]+))/;
/**
 * Matches the decorations that V8 adds to a function's name. HELPER, below, matches compilers' helpers for async
 * functions.
 */
const NOISE = / \[as [^\]]*\]|^Object\.(?=\w)|^(?:\w+\.)?<anonymous>$/g;
const HELPER = /^(?:step|fulfilled|rejected|__awaiter|__generator|asyncGeneratorStep|_next|next)$/;

export function packageCallsIn(stacks: readonly string[]): LibraryCall[] {
  return stacks.flatMap((stack) =>
    [...stack.matchAll(FRAME)].flatMap(([, given = "", file = "", line, column]) => {
      const library = IN_PACKAGE.exec(file)?.[1] ?? OWN;
      const name = given.replace(NOISE, "");
      if (library === "seedbed" || HELPER.test(name)) return [];
      const text = (): string => {
        const place = placeInPackage(file, Number(line), Number(column)).replace(IN_PACKAGE, "");
        return name === "" ? place : `${name} (${place})`;
      };
      return { library, name, key: `${file}:${line}:${column}`, text };
    }),
  );
}
