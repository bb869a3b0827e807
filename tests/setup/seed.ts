/** Runs before each test file: a property test without a seed of its own gets this one. */
import fc from "fast-check";

fc.configureGlobal({ seed: 20_260_101 });
