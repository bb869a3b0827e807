/** The entry point `seedbed/histogram`. */
export { Histogram, type HistogramBucket } from "./histogram.ts";
