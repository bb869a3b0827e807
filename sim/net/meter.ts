import type { EndpointStart } from "./endpoint.ts";

/** Hears what programs send, whether or not it arrives. It must not change the simulation. */
export type Meter = {
  onDatagram(type: string, sizeBytes: number): void;
  /** Also for an attempt that fails. */
  onConnect(port: number): void;
  onWrite(end: EndpointStart, bytes: Uint8Array): void;
};
