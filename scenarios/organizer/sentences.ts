/** Formats the organizer's observations as sentences for the explanation of a failure. */
import type { Intent, OrganizerRecords } from "../../checkers/organizer/record.ts";
import type { Sentences } from "../../run/definition/sentences.ts";
import type { DeviceRecords } from "./device.ts";

export const SENTENCES: Sentences<OrganizerRecords & DeviceRecords> = {
  "organizer-intent": (intent) => {
    const change = `change ${intent.sequence} of ${intent.actor}`;
    return { text: `${actionOf(intent)} (${change})`, about: [`note ${intent.note}`, change] };
  },
  "organizer-dropped": (reason) => `loses a link: ${reason}`,
};

function actionOf({ note, isCreation, parent, status }: Intent): string {
  if (isCreation) return `adds note ${note} to ${parent}`;
  if (parent !== undefined) return `moves note ${note} to ${parent}`;
  return status === undefined ? `edits note ${note}` : `sets the status of note ${note} to ${status}`;
}
