/**
 * Checks throughout a run that the size of the B-link tree's log stays proportional to the size of its pages. The bound
 * uses the peak size, because removed keys take up space until their page is consolidated, and the cleaner catches up
 * only gradually.
 */
import type { Mirror } from "../../checkers/blink/mirror.ts";
import type { BlinkRecords, ExtraRecords } from "../../checkers/blink/record.ts";
import type { Monitor, Violation } from "../../checkers/monitor.ts";
import type { Control } from "../../sim/control.ts";
import type { BlinkOptions } from "../../systems/blink/options.ts";

const STEPS_PER_CHECK = 32;
/** Log bytes between checkpoints, per page: sixteen times the size of a row in the page table's snapshot. */
const INTERVAL_BYTES_PER_PAGE = 464;

type Peak = { readonly baseBytes: number; readonly pages: number; readonly groupBytes: number };

/**
 * Returns an upper bound on the log's size. It allows for the live pages and their permitted garbage, a segment that
 * the cleaner skips, a partly obsolete segment, and the bytes written between checkpoints.
 */
export function logBytesMax({ baseBytes, pages, groupBytes }: Peak, options: Required<BlinkOptions>): number {
  const { spacePercent, segmentBytes } = options;
  const interval = Math.max(segmentBytes, INTERVAL_BYTES_PER_PAGE * (pages + 2));
  return Math.ceil(((spacePercent + 100) * baseBytes) / 100) + 2 * segmentBytes + 4 * interval + 24 * groupBytes;
}

export function spaceMonitor(
  { disk }: ReturnType<Control["host"]>,
  mirror: Mirror,
  options: Required<BlinkOptions>,
  isTrusted: () => boolean,
): Monitor<BlinkRecords & ExtraRecords> {
  const violations: Violation[] = [];
  const peak = { baseBytes: 0, pages: 0, groupBytes: 0 };
  let steps = 0;
  let lastEnd = 0;
  const bytesOf = (isCounted: (path: string) => boolean): number =>
    disk
      .fileSizes()
      .reduce(
        (sum, { path, bytes }) => sum + (path.startsWith(`${mirror.directory}/`) && isCounted(path) ? bytes : 0),
        0,
      );
  return {
    name: "log-is-bounded",
    violations,
    judged: () => Math.floor(steps / STEPS_PER_CHECK),
    listens: {
      "blink-open": ({ end }) => {
        lastEnd = end;
      },
      "blink-close": ({ sizeOnDisk, pages, liveBytes }, { host, timeUs }) => {
        const reported = [sizeOnDisk, pages, liveBytes].join(", ");
        const actual = [bytesOf(() => true), mirror.pages.size, mirror.baseBytes].join(", ");
        if (reported === actual || !isTrusted()) return;
        const message = `the size on disk, the pages and their bytes are given as ${reported}, but are ${actual}.`;
        violations.push({ property: "sizes-are-exact", message, host, timeUs });
      },
      "blink-step": ({ end }, { host, timeUs }) => {
        peak.baseBytes = Math.max(peak.baseBytes, mirror.baseBytes);
        peak.pages = Math.max(peak.pages, mirror.pages.size);
        peak.groupBytes = Math.max(peak.groupBytes, end - lastEnd);
        lastEnd = end;
        if (++steps % STEPS_PER_CHECK !== 0 || !isTrusted()) return;
        const bytes = bytesOf((path) => path.endsWith(".log"));
        const bytesMax = logBytesMax(peak, options);
        if (bytes <= bytesMax) return;
        const message = `the log takes up ${bytes} bytes for at most ${peak.baseBytes} bytes of pages; the bound is ${bytesMax}.`;
        violations.push({ message, host, timeUs });
      },
    },
  };
}
