/** Runs before each test file. The import takes effect once in each process. */
import "./strip-types.mjs";
