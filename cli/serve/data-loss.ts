/** A server that has the only copy of its data does not start empty by accident. */
import { refuseWiped } from "../../runtime/real/wipe.ts";

export type DataLossArguments = { readonly acceptDataLoss?: boolean };

/** Throws StartError. */
export function requireData(directory: string, { acceptDataLoss = false }: DataLossArguments): void {
  if (!acceptDataLoss) refuseWiped(directory, "--accept-data-loss");
}
