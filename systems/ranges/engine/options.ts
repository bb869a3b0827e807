/** The options of a node's storage engine, with their defaults. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import type { Host } from "../../../sim/host.ts";
import { crc32OfRange } from "../../kit/checksum.ts";
import { settingsOf } from "../../lsm/options.ts";
import { StorageError } from "../../storage/store.ts";
import { checkInteger, type EngineOptions } from "../options.ts";

export type EngineSettings = Required<EngineOptions>;

const MIB = 1_048_576;
const DEFAULTS: EngineSettings = {
  cacheBytes: 32 * MIB,
  unsavedBytes: 16 * MIB,
  prefetchKeysMin: 32,
  lsm: { cacheBytes: 16 * MIB, blockBytes: 4_096 },
  checksum: crc32OfRange,
  isChecked: false,
};

/** Validates the engine's options and fills in the defaults. Throws RangeError for the first invalid option. */
export function engineSettingsOf({ disk }: Pick<Host, "disk">, options: EngineOptions): EngineSettings {
  if (typeof options !== "object" || options === null) throw new RangeError("The option engine must be an object.");
  refuseUnknown("The engine", options, { defaults: DEFAULTS });
  if (disk.readSync === undefined) throw new RangeError("The option engine needs a disk with readSync.");
  const settings = { ...DEFAULTS, ...options, lsm: { ...DEFAULTS.lsm, ...options.lsm } };
  checkInteger("cacheBytes", settings.cacheBytes, 0);
  checkInteger("unsavedBytes", settings.unsavedBytes, 1);
  checkInteger("prefetchKeysMin", settings.prefetchKeysMin, 1);
  try {
    settingsOf(settings.lsm);
  } catch (error) {
    throw error instanceof StorageError ? new RangeError(`In engine.lsm: ${error.message}`) : error;
  }
  return settings;
}
