/** Helpers for the page's canvases: their size, and the colours of the browser's light or dark scheme. */
import type { RefObject } from "preact";
import { useEffect, useState } from "preact/hooks";
import { COLOR_NAMES, type Colors } from "./picture.ts";

export function colorsNow(): Colors {
  const style = getComputedStyle(document.documentElement);
  return Object.fromEntries(COLOR_NAMES.map((name) => [name, style.getPropertyValue(`--${name}`).trim()])) as Colors;
}

/**
 * A hook that returns true while the browser prefers a dark colour scheme, so that a canvas is redrawn when that
 * changes.
 */
export function useDark(): boolean {
  const media = matchMedia("(prefers-color-scheme: dark)");
  const [isDark, setDark] = useState(media.matches);
  useEffect(() => {
    const listen = (): void => setDark(media.matches);
    media.addEventListener("change", listen);
    return () => media.removeEventListener("change", listen);
  }, []);
  return isDark;
}

/** A hook that returns the width in pixels of the element's parent, or 0 before it has been measured. */
export function useWidth(element: RefObject<HTMLElement | null>): number {
  const [width, setWidth] = useState(0);
  useEffect(() => {
    const room = element.current!.parentElement!;
    const measure = (): void => setWidth(room.clientWidth);
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(room);
    return () => observer.disconnect();
  }, []);
  return width;
}

export function useWindowHeight(): number {
  const [height, setHeight] = useState(innerHeight);
  useEffect(() => {
    const measure = (): void => setHeight(innerHeight);
    addEventListener("resize", measure);
    return () => removeEventListener("resize", measure);
  }, []);
  return height;
}
