/**
 * Sequential models of locks: a mutex that any process may release (as in Knossos), a mutex with an owner, a reentrant
 * mutex, and a semaphore.
 *
 * The operations are acquire and release. For a semaphore, their argument is the number of permits, by default one.
 * With owners, only the process that acquired a permit may release it.
 */
import { type Operation, show } from "../../history.ts";
import type { Model } from "../model.ts";

/**
 * The state of a lock: the holding process of each acquired permit, sorted. A model without owners uses -1 as the
 * process.
 */
type Holders = readonly number[];

const ANYBODY = -1;

export function mutexModel(hasOwners: boolean): Model<Holders> {
  return locksModel("mutex", { permits: 1, hasOwners, isReentrant: false });
}

/** Returns the model of a reentrant mutex: its owner may acquire it again, and must release it as many times. */
export function reentrantMutexModel(): Model<Holders> {
  return locksModel("mutex", { permits: 1, hasOwners: true, isReentrant: true });
}

export function semaphoreModel(permits: number, hasOwners: boolean): Model<Holders> {
  const problemWith = ({ input }: Operation): string | undefined =>
    input === null || (Number.isSafeInteger(input) && Number(input) > 0)
      ? undefined
      : "a number of permits, or nothing for one";
  return { ...locksModel("semaphore", { permits, hasOwners, isReentrant: false }), problemWith };
}

type Kind = { readonly permits: number; readonly hasOwners: boolean; readonly isReentrant: boolean };

function locksModel(name: string, { permits, hasOwners, isReentrant }: Kind): Model<Holders> {
  const holderOf = (operation: Operation): number => (hasOwners ? operation.process : ANYBODY);
  return {
    name,
    functions: ["acquire", "release"],
    init: [],
    step: (holders, operation) => {
      const holder = holderOf(operation);
      const count = countOf(operation, name);
      const held = holders.filter((each) => each === holder).length;
      if (operation.f === "release") return held < count ? [] : [without(holders, holder, count)];
      // An acquire needs enough free permits, even if the caller is the holder. Only a reentrant lock lets its holder
      // acquire it again.
      const isFree = holders.length + count <= permits || (isReentrant && held === holders.length);
      return isFree ? [[...holders, ...Array<number>(count).fill(holder)].sort((left, right) => left - right)] : [];
    },
    hash: (holders) => holders.join(" "),
    describe: (operation) => {
      const count = countOf(operation, name);
      return `${operation.f}(${count === 1 ? "" : show(count)})${operation.isPending ? " -> ?" : ""}`;
    },
    describeState: (holders) => describeHolders(holders, permits, hasOwners),
    classOf: (operation) => `${operation.f} ${holderOf(operation)} ${countOf(operation, name)}`,
  };
}

/**
 * Returns the number of permits that an operation acquires or releases. A mutex ignores the argument, which is
 * arbitrary in Jepsen's histories.
 */
function countOf({ input }: Operation, name: string): number {
  return name === "semaphore" && typeof input === "number" ? input : 1;
}

function without(holders: Holders, holder: number, count: number): Holders {
  const at = holders.indexOf(holder);
  return [...holders.slice(0, at), ...holders.slice(at + count)];
}

function describeHolders(holders: Holders, permits: number, hasOwners: boolean): string {
  if (holders.length === 0) return "free";
  if (permits === 1) {
    const times = holders.length === 1 ? "" : `, ${holders.length} times`;
    return hasOwners ? `held by process ${holders[0]}${times}` : "held";
  }
  return `${holders.length} of ${permits} permits held${hasOwners ? ` (processes ${holders.join(", ")})` : ""}`;
}
