/** The face `seedbed/histogram`. */
export { Histogram, type HistogramBucket } from "./histogram.ts";
