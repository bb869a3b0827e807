/** The specifications, and mutants of them, that need a long search. */
import { mutants, testMutants, testTinyBounds } from "./specs.fixture.ts";
import { sweep } from "../../tests/sweep.ts";

/** Its search takes nearly as long as all others together. */
const LARGEST = "MCRaftRepair.terms.cfg";

testTinyBounds({ isLong: true });
testMutants(mutants.filter(({ isLong, config }) => isLong === true && sweep(config !== LARGEST, true)));
