/** The specifications, and mutants of them, that need a long search. */
import { mutants, testMutants, testTinyBounds } from "./specs.fixture.ts";

testTinyBounds({ isLong: true });
testMutants(mutants.filter(({ isLong }) => isLong === true));
