/**
 * Implements `RunOptions.isSerial`: an operation begins only when no client has an open operation, and after a pause.
 */
import type { ClientStage } from "./client-stage.ts";

/**
 * The pause between serial operations. It lets leftover work of a call finish, such as a write that was not awaited.
 */
export const SERIAL_PAUSE_US = 50_000;

export function oneAtATime(stage: ClientStage, isBusy: () => boolean): ClientStage {
  let freeUs = 0;
  const schedule: ClientStage["schedule"] = (host, afterUs, invoke) =>
    stage.schedule(host, afterUs, () => {
      const waitUs = isBusy() ? SERIAL_PAUSE_US : freeUs - stage.nowUs();
      if (waitUs > 0) schedule(host, waitUs, invoke);
      else invoke();
    });
  const record: ClientStage["record"] = (...given) => {
    freeUs = stage.nowUs() + SERIAL_PAUSE_US;
    stage.record(...given);
  };
  return { ...stage, schedule, record };
}
