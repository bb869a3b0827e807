/** Loads the abstract-level package that the user's project has installed, after checking its version. */
import { createRequire } from "node:module";
import { requirePackages } from "../../../runtime/packages/packages.ts";

type Library = typeof import("abstract-level");

const [installed] = requirePackages("seedbed/level", ["abstract-level"]);
const library = createRequire(import.meta.url)(installed!.entry) as Library;

export const AbstractLevel: Library["AbstractLevel"] = library.AbstractLevel;
export const AbstractIterator: Library["AbstractIterator"] = library.AbstractIterator;
/** abstract-level exports this class at run time, but declares it only as a type, so a cast is needed. */
export const AbstractSnapshot: new (options: object) => object = (library as unknown as { AbstractSnapshot: never })
  .AbstractSnapshot;
