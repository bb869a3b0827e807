/** Defaults shared by `seedbed serve ranges` and its client. */

export const CLUSTER = "seedbed";
export const ADDRESS = "127.0.0.1:7400";
/**
 * Default bound on the difference between two clocks. It is generous: NTP usually keeps the machines of one region
 * within a few milliseconds.
 */
export const OFFSET_US_MAX = 250_000;
