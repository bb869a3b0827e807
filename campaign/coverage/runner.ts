/** The runner process of a campaign that measures coverage: it starts V8's counters, then loads the usual runner. */
import { Collector } from "./collector.ts";

const collector = new Collector();
(await import("../runner.ts")).measureWith(collector);
