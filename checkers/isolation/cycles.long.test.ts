/** That the search for cycles takes a time in proportion to the history. */
import { testLargeComponents } from "./cycles.fixture.ts";

testLargeComponents(100_000);
