/**
 * Simulates the effect of a power loss on the data of a file.
 *
 * Each unsynced sector is kept, lost or torn. An unsynced length is kept, lost or, if the file grew, kept in part. Each
 * is decided by its own random draw, so any subset can survive. The probability of keeping a sector (0, 25, 50, 75 or
 * 100%) is drawn per file and power loss, because a fixed 50% would almost never keep everything or nothing.
 *
 * Guarantee: a byte that was synced and not written since survives. A tear mixes old, new and garbage bytes only within
 * the written part of its sector, which SQLite calls powersafe overwrite. A `disk-torn` fault with reach "sector"
 * breaks this guarantee.
 */
import { scale } from "../hash.ts";
import { type ActiveFault, type Consumer, type Kernel, PURPOSE } from "../kernel.ts";
import { copySector, dropPagesBeyond, type FileData, isClean, isSynced, type Page, stableOf } from "./file-data.ts";
import { SECTORS_PER_PAGE } from "./options.ts";
import { mixOrdinal } from "./paths.ts";
import { persistDamage } from "./sector-damage.ts";
import { applyTear, changedSpan, type Span } from "./tears.ts";

export type TearRule = {
  /**
   * The chance that a power loss tears an unsynced sector if no fault is active. `perMillion` is the chance including
   * `fault`.
   */
  readonly basePerMillion: number;
  readonly perMillion: number;
  readonly fault: ActiveFault | null;
  /**
   * Which bytes of a torn sector may become garbage: only the bytes that were written ("written"), or all of them
   * ("sector").
   */
  readonly reach: "written" | "sector";
};

export type PowerLossReport = {
  sectorsKept: number;
  sectorsLost: number;
  sectorsTorn: number;
  lengthsLost: number;
  namesLost: number;
};

export type PowerLossContext = {
  readonly kernel: Kernel;
  readonly consumer: Consumer;
  /** The number of this power loss on this disk, counted from 1. */
  readonly lossNumber: number;
  readonly report: PowerLossReport;
  tearRule(path: string): TearRule;
  /** Called when a fault destroys bytes that were durable, or that a sync had reported as durable. */
  onDamage(fault: ActiveFault, path: string, what: string): void;
};

type FilePowerLoss = {
  readonly context: PowerLossContext;
  readonly path: string;
  readonly data: FileData;
  readonly tear: TearRule;
  readonly keepPerMillion: number;
  readonly length: number;
};

type TornSector = {
  readonly page: Page;
  readonly pageIndex: number;
  /** The part of the page that may be torn. */
  readonly span: Span;
  /** True if a fault lets the tear affect the whole sector, including synced bytes. */
  readonly isWhole: boolean;
};

const KEEP_RATES = [0, 250_000, 500_000, 750_000, 1_000_000] as const;

export function applyPowerLoss(context: PowerLossContext, path: string, data: FileData): void {
  if (isClean(data) && data.claims === null) return;
  const { kernel, consumer, lossNumber } = context;
  const ordinal = mixOrdinal(lossNumber, data.key, 0);
  const keepPerMillion = KEEP_RATES[scale(kernel.outcome(consumer, ordinal, PURPOSE.diskMood), KEEP_RATES.length)]!;
  const length = drawSurvivingLength(context, data, ordinal, keepPerMillion);
  const file: FilePowerLoss = { context, path, data, tear: context.tearRule(path), keepPerMillion, length };
  // Give each page a separate copy of its durable bytes, because the cache and the device are modified independently
  // below.
  for (const page of data.pages.values()) stableOf(data, page);
  for (const index of data.dirtyPages) applyPowerLossToPage(file, index, data.pages.get(index)!);
  checkClaims(file);
  forgetCache(data, length);
}

function drawSurvivingLength(
  context: PowerLossContext,
  data: FileData,
  ordinal: number,
  keepPerMillion: number,
): number {
  const { kernel, consumer, report } = context;
  if (data.size === data.stableSize || keepPerMillion === 1_000_000) return data.size;
  const bits = kernel.outcome(consumer, ordinal, PURPOSE.diskLengthFate);
  const fate = scale(bits, 4);
  const hasGrown = data.size > data.stableSize;
  if (keepPerMillion > 0 && (fate === 1 || fate === 2)) return data.size;
  report.lengthsLost += 1;
  if (hasGrown && keepPerMillion > 0 && fate === 3) {
    const { first, count } = partialLengths(data);
    if (count > 0) {
      kernel.mark("disk.length-partial");
      return first + (bits % count) * data.space.sectorBytes;
    }
  }
  kernel.mark(hasGrown ? "disk.length-lost" : "disk.truncate-lost");
  return data.stableSize;
}

/**
 * Returns the partial lengths that a power loss can leave of a file's unsynced growth: `count` consecutive sector
 * boundaries, starting at `first`.
 */
export function partialLengths({ size, stableSize, space }: FileData): { first: number; count: number } {
  const boundary = Math.ceil((stableSize + 1) / space.sectorBytes);
  const count = Math.max(0, Math.floor(size / space.sectorBytes) - boundary + 1);
  return { first: boundary * space.sectorBytes, count };
}

function applyPowerLossToPage(file: FilePowerLoss, index: number, page: Page): void {
  const { data, context } = file;
  const { sectorBytes } = data.space;
  const { kernel, consumer, lossNumber, report } = context;
  for (let s = 0; s < SECTORS_PER_PAGE; s += 1) {
    if (((page.dirty >>> s) & 1) === 0) continue;
    const sector = index * SECTORS_PER_PAGE + s;
    page.stable ??= new Uint8Array(data.space.pageBytes);
    const span = changedSpan(page.stable, page.cache, s, sectorBytes);
    if (span === null) continue;
    // If a truncation was lost, the sectors beyond the truncated length keep their old contents, because nothing was
    // written there.
    if (sector * sectorBytes >= data.size && file.length > data.size) continue;
    const ordinal = mixOrdinal(lossNumber, data.key, sector + 1);
    const { tear } = file;
    const tearBits = scale(kernel.outcome(consumer, ordinal, PURPOSE.diskSectorTear), 1_000_000);
    if (tearBits < tear.perMillion) {
      report.sectorsTorn += 1;
      kernel.note(ordinal ^ 2);
      const isByFault = tear.fault !== null && tearBits >= tear.basePerMillion;
      const isWhole = isByFault && tear.reach === "sector";
      const hit = {
        page,
        pageIndex: index,
        span: isWhole ? ([s * sectorBytes, (s + 1) * sectorBytes] as const) : span,
        isWhole,
      };
      const isMixed = tearSector(file, hit, ordinal);
      if (isByFault && isMixed && tear.fault !== null) kernel.effect(tear.fault);
    } else if (kernel.chance(file.keepPerMillion, consumer, ordinal, PURPOSE.diskSectorFate)) {
      report.sectorsKept += 1;
      kernel.note(ordinal ^ 1);
      copySector(page.stable, page.cache, s, sectorBytes);
      if (data.damage !== null || data.dirtyDamage !== null) persistDamage(data, index, 1 << s);
    } else {
      report.sectorsLost += 1;
      kernel.note(ordinal);
      kernel.mark("disk.sector-lost");
    }
  }
}

/**
 * Tears a sector. Its span becomes new bytes then old, old then new, new and old with garbage between them, or all
 * garbage. Returns false if the result happens to equal the old or the new contents.
 */
function tearSector(file: FilePowerLoss, { page, pageIndex, span, isWhole }: TornSector, ordinal: number): boolean {
  const { data, context } = file;
  const { kernel, consumer } = context;
  const stable = page.stable!; // The caller has allocated `page.stable`.
  const pageStart = pageIndex * data.space.pageBytes;
  const [from, to] = span;
  const bits = kernel.outcome(consumer, ordinal, PURPOSE.diskTornByte);
  const form = bits & 3;
  let first = from + scale(bits, to - from + 1);
  let last = from + scale(kernel.outcome(consumer, ordinal, PURPOSE.diskGarbage), to - from + 1);
  if (last < first) [first, last] = [last, first];
  if (form === 3) [first, last] = [from, to];
  kernel.mark("disk.torn-sector");
  if (form >= 2 && first < last) kernel.mark("disk.garbage-sector");
  const old = stable.slice(from, to);
  const garbage = kernel.outcome(consumer, ordinal, PURPOSE.diskGarbage);
  const shape = { isNewFirst: form !== 1, first, last: form >= 2 ? last : first, bits: garbage };
  applyTear(stable, page.cache, span, shape, (i) => !isWhole && isSynced(data, pageStart + i));
  let isDurableDamaged = false;
  let isOld = true;
  let isNew = true;
  for (let i = from; i < to; i += 1) {
    const isDurable = pageStart + i < data.stableSize && old[i - from] === page.cache[i];
    if (stable[i] !== old[i - from]) {
      isOld = false;
      if (isDurable) isDurableDamaged = true;
    }
    if (stable[i] !== page.cache[i]) isNew = false;
  }
  const { tear } = file;
  if (isDurableDamaged && tear.reach === "sector" && tear.fault !== null) {
    context.onDamage(tear.fault, file.path, "a tear reached durable bytes");
  }
  return !isOld && !isNew;
}

/**
 * Reports the data that a sync falsely reported as durable and that this power loss destroyed. Bytes that were
 * overwritten after that sync are ignored.
 */
function checkClaims(file: FilePowerLoss): void {
  const { data, context, path, length } = file;
  const { sectorBytes } = data.space;
  if (data.claims !== null) {
    for (const [sector, claim] of data.claims) {
      const page = data.pages.get(Math.floor(sector / SECTORS_PER_PAGE));
      const start = (sector % SECTORS_PER_PAGE) * sectorBytes;
      let isLost = false;
      for (let i = 0; i < claim.bytes.length && sector * sectorBytes + i < data.size; i += 1) {
        const isStillPromised = page !== undefined && claim.bytes[i] === page.cache[start + i];
        const kept = sector * sectorBytes + i < length ? (page?.stable?.[start + i] ?? 0) : -1;
        if (isStillPromised && kept !== claim.bytes[i]) isLost = true;
      }
      if (isLost) reportLoss(context, claim.fault, path, "bytes that a sync had claimed were lost");
    }
  }
  const { claimedSize } = data;
  if (claimedSize !== null && claimedSize.size > length && data.size >= claimedSize.size) {
    reportLoss(context, claimedSize.fault, path, "a length that a sync had claimed was lost");
  }
}

function reportLoss(context: PowerLossContext, fault: ActiveFault, path: string, what: string): void {
  context.kernel.effect(fault);
  context.kernel.mark("disk.claimed-bytes-lost");
  context.onDamage(fault, path, what);
}

/**
 * Discards a file's page cache after a power loss, so that programs see the durable bytes. Bytes beyond `length` are
 * zeroed, because they must read as zeros if the file grows.
 */
function forgetCache(data: FileData, length: number): void {
  const { pageBytes } = data.space;
  for (const index of data.dirtyPages) data.pages.get(index)!.dirty = 0; // Every index in `dirtyPages` has a page.
  data.dirtyPages.length = 0;
  data.dirtyDamage = null;
  data.orphans = null;
  data.claims = null;
  data.claimedSize = null;
  dropPagesBeyond(data, length);
  data.size = length;
  data.stableSize = length;
  for (const [index, page] of data.pages) {
    page.overwritten?.fill(0);
    const end = length - index * pageBytes;
    if (end < pageBytes) page.stable?.fill(0, Math.max(0, end));
    if (page.stable === null) page.cache.fill(0);
    else page.cache.set(page.stable);
  }
}
