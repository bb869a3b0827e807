/** The project's own abstract-level, whose version is checked when the entry point loads. */
import { createRequire } from "node:module";
import { requirePackages } from "../../../runtime/packages/packages.ts";

type Library = typeof import("abstract-level");

const [installed] = requirePackages("seedbed/level", ["abstract-level"]);
const library = createRequire(import.meta.url)(installed!.entry) as Library;

export const AbstractLevel: Library["AbstractLevel"] = library.AbstractLevel;
export const AbstractIterator: Library["AbstractIterator"] = library.AbstractIterator;
/** The package declares only its type. */
export const AbstractSnapshot: new (options: object) => object = (library as unknown as { AbstractSnapshot: never })
  .AbstractSnapshot;
