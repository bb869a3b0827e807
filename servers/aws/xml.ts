/** Writes the XML of S3's responses, and reads the XML of its requests. */
import type { Response } from "./wire.ts";

const ENTITIES: { readonly [name: string]: string } = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

/** Returns one XML element for each field that is not null or undefined. */
export function elements(fields: { readonly [name: string]: string | number | boolean | null | undefined }): string {
  const escaped = (text: string): string => text.replace(/[&<>"\r\n]/g, (each) => `&#${each.charCodeAt(0)};`);
  return Object.entries(fields)
    .map(([name, value]) => (value === undefined || value === null ? "" : `<${name}>${escaped(`${value}`)}</${name}>`))
    .join("");
}

/** Returns the unescaped text of every XML element with this name. */
export function textsOf(xml: string, name: string): string[] {
  const character = (whole: string, entity: string): string =>
    entity[0] === "#" ? String.fromCodePoint(Number(`0${entity.slice(1)}`)) : (ENTITIES[entity] ?? whole);
  return [...xml.matchAll(new RegExp(`<${name}>([^<]*)</${name}>`, "g"))].map(([, text]) =>
    text!.replace(/&(#\d{1,6}|#x[\da-fA-F]{1,5}|\w+);/g, character),
  );
}

export function xmlResponse(root: string, content: string, status = 200): Response {
  const body = Buffer.from(`<?xml version="1.0" encoding="UTF-8"?>\n<${root}>${content}</${root}>`);
  return { status, headers: { "content-type": "application/xml" }, body };
}

export function errorResponse(status: number, Code: string, Message: string): Response {
  return xmlResponse("Error", elements({ Code, Message }), status);
}
