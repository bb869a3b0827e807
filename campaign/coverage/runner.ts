/**
 * The entry point of a worker process when code coverage is measured. It starts V8's counters, and then loads the usual
 * runner.
 */
import { Collector } from "./collector.ts";

const collector = new Collector();
(await import("../runner.ts")).measureWith(collector);
