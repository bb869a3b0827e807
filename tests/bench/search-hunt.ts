/**
 * One search for one catalogued bug, with the code of the checkout that is the working directory. search.ts starts it;
 * the argument is a `Request` as JSON, and it prints the starts as JSON.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { pathToFileURL } from "node:url";

export type Request = {
  readonly id: string;
  /** Makes the seeds of a screening differ from those of a measurement. */
  readonly base: string;
  readonly starts: number;
  readonly seedsMax: number;
  readonly cpuMsMax: number;
  /** Ends the search once a start has found the bug within this many seeds. */
  readonly easySeedsMax: number;
};

const request = JSON.parse(process.argv[2]!) as Request;
// Commit 5faf6ad has all three modules in bugs/.
const load = (file: string, older: string): Promise<unknown> =>
  import(pathToFileURL(path.resolve(fs.existsSync(file) ? file : older)).href);
type Catalogue = typeof import("../../scenarios/bugs.ts");
type Mutants = typeof import("../../campaign/bugs/mutant.ts");
type Hunts = typeof import("../../campaign/bugs/hunt.ts");
const { BUGS } = (await load("scenarios/bugs.ts", "bugs/entries.ts")) as Catalogue;
const { buildMutant } = (await load("campaign/bugs/mutant.ts", "bugs/mutant.ts")) as Mutants;
const { hunt } = (await load("campaign/bugs/hunt.ts", "bugs/hunt.ts")) as Hunts;

const bug = BUGS.find(({ id }) => id === request.id);
const result =
  bug === undefined
    ? { starts: [] }
    : await hunt({ ...bug, id: `${bug.id}/${request.base}` }, buildMutant(bug), {
        ...request,
        workers: 1,
        clientSeedsMax: 0,
        isEnough: (starts) => starts.some(({ caught, seeds }) => caught && seeds <= request.easySeedsMax),
      });
console.log(JSON.stringify(result.starts.map(({ caught, seeds, cpuMs }) => ({ caught, seeds, cpuMs }))));
