// A user's value in a cell of a table. A long one opens to its full length.

import { html } from "./dom.js";

const LONG = 160;           // so many characters are shown before the value is opened
const MAX_INDENT = 20;

/** @param {string} text @returns {Node | string} */
export function valueOf(text) {
  if (text.length <= LONG)
    return text;
  const whole = html("pre", { tabindex: 0 });
  const fill = () => whole.textContent ||= isJson(text) ? indented(text) : text;
  return html("details", { class: "value", ontoggle: fill }, html("summary", {}, `${text.slice(0, LONG)}…`), whole);
}

/**
 * As valueOf, for JSON that a serializer has written. Its escapes become their characters, unless these are invisible or end the text.
 * @param {string} text
 */
export function storedValueOf(text) {
  const readable = (/** @type {string} */ escapes) => {
    const characters = JSON.parse(`"${escapes}"`);
    return /["\\\p{C}\p{Z}]/u.test(characters) ? escapes : characters;
  };
  return valueOf(/^["[{]/.test(text) ? text.replace(/\\\\|\\ud[89ab][\da-f]{2}\\ud[c-f][\da-f]{2}|\\u[\da-f]{4}/gi, readable) : text);
}

/**
 * A reviver that keeps a number as it was written, because the browser would round one with more than 15 digits.
 * @param {string} _name @param {unknown} value @param {{ source: string }} [token]
 */
export function keepDigits(_name, value, token) {
  const json = /** @type {JSON & { rawJSON?: (text: string) => unknown }} */ (JSON);
  return typeof value === "number" && token && json.rawJSON ? json.rawJSON(token.source) : value;
}

/** @param {string} text */
function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * Changes only the spaces between the tokens. JSON.stringify would round numbers with more than 15 digits.
 * @param {string} json
 */
function indented(json) {
  let depth = 0;
  const newLine = () => `\n${"  ".repeat(Math.min(depth, MAX_INDENT))}`;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, token => {
    switch (token) {
      case "{": case "[": depth++; return token + newLine();
      case "}": case "]": depth--; return newLine() + token;
      case ",": return token + newLine();
      case ":": return ": ";
      default: return token.trim();
    }
  });
}
