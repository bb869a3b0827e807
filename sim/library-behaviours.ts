/**
 * The switches that `rpc` and `openJournal` read from their host, because users' stored repros depend on their earlier
 * behaviour. Production programs load this file, so it imports nothing. `behaviours.ts` describes each switch.
 */

/** Each field is false only in a stored repro of an earlier release. */
export type LibraryBehaviours = {
  readonly sealsJournals: boolean;
  readonly guardsJournalCallbacks: boolean;
  readonly awaitsJournalApply: boolean;
  readonly limitsJsonDepth: boolean;
  readonly separatesRpcClients: boolean;
  readonly backsOffRpc: boolean;
};

type Carrier = { readonly [CARRIED]?: LibraryBehaviours; readonly hasFixes07?: boolean };

/** The key of the record. It is registered, because a program may load another copy of this module. */
export const CARRIED: unique symbol = Symbol.for("seedbed.behaviours");

const ALL_ON = allSetTo(true);
const ALL_OFF = allSetTo(false);

/** The switches of a host. Outside of a run, as in production, all of them are on. */
export function libraryBehavioursOn(host: object): LibraryBehaviours {
  const { [CARRIED]: carried = ALL_ON, hasFixes07 } = host as Carrier;
  // A program of 0.7.0 may set the released property itself, on its own wrapper of a host.
  return hasFixes07 === false && carried.sealsJournals ? ALL_OFF : carried;
}

/** The properties that give a host the same behaviours as the host in which it is nested. */
export function behavioursInheritedFrom(parent: object): { readonly hasFixes07?: false } {
  const { [CARRIED]: carried, hasFixes07 } = parent as Carrier;
  return { ...(carried && { [CARRIED]: carried }), ...(hasFixes07 === false && { hasFixes07 }) };
}

function allSetTo(isOn: boolean): LibraryBehaviours {
  return {
    sealsJournals: isOn,
    guardsJournalCallbacks: isOn,
    awaitsJournalApply: isOn,
    limitsJsonDepth: isOn,
    separatesRpcClients: isOn,
    backsOffRpc: isOn,
  };
}
