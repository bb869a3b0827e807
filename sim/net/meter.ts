import type { EndpointStart } from "./endpoint.ts";

/** Observes everything that programs send, whether or not it arrives. It must not change the simulation. */
export type Meter = {
  onDatagram(type: string, sizeBytes: number): void;
  /** Called for each connection attempt, including those that fail. */
  onConnect(port: number): void;
  onWrite(end: EndpointStart, bytes: Uint8Array): void;
};
