// A table that shows a list of a journal page by page.

import { send } from "./api.js";
import { say, set } from "./dom.js";
import { MoreButton } from "./more.js";

export const PAGE = 50;

/** The time for an answer, in milliseconds. A node waits five seconds for a group, and then says why it failed. */
export const PATIENCE = 15_000;

/**
 * @typedef {object} List
 * @property {string} path
 * @property {Record<string, string>} query
 * @property {string} member The member of an answer that has the items.
 * @property {string} cursor The parameter that says where a page begins.
 * @property {string} empty The note for a list without items.
 * @property {(name: string, value: unknown) => unknown} [reviver] For JSON.parse.
 */

/**
 * The element with an id, which must have this type.
 * @template {Element} T
 * @param {string} id
 * @param {new () => T} type
 */
export function element(id, type) {
  const found = document.getElementById(id);
  if (!(found instanceof type))
    throw new TypeError(`#${id} is no ${type.name}`);
  return found;
}

/** @param {unknown} error */
export const messageOf = error => error instanceof Error ? error.message : String(error);

/**
 * Marks the button of a table that has this text as the chosen one.
 * @param {{ body: HTMLElement }} table
 * @param {string} text
 */
export function press(table, text) {
  for (const button of table.body.querySelectorAll("button"))
    set(button, { "aria-pressed": String(button.textContent === text) });
}

/** @template Item */
export class PagedTable {
  #table;
  #note;
  #more;
  #newRow;
  #loads = 0;               // only the answer to the latest request is shown

  /**
   * @param {string} id Of the table. Its note is ID-note, and its button ID-more.
   * @param {(item: Item) => Node} newRow
   */
  constructor(id, newRow) {
    this.#table = element(id, HTMLTableElement);
    this.#note = element(`${id}-note`, HTMLElement);
    this.#more = new MoreButton(element(`${id}-more`, HTMLButtonElement), this.#table);
    this.#newRow = newRow;
  }

  get body() {
    return this.#table.tBodies[0];
  }

  /** Replaces the rows with the first page of a list. @param {List} list */
  load(list) {
    this.body.replaceChildren();
    say(this.#note, "");
    this.#more.restart();
    return this.#append(list, PAGE);
  }

  /** @param {unknown} error */
  fail(error) {
    say(this.#note, messageOf(error));
  }

  /**
   * An answer may have fewer items than were wanted, so this asks until it has them.
   * @param {List} list
   * @param {number} wanted
   * @returns {Promise<void>}
   */
  async #append(list, wanted) {
    const number = ++this.#loads;
    try {
      const query = new URLSearchParams({ ...list.query, limit: String(wanted) });
      const page = JSON.parse(await (await send("GET", `${list.path}?${query}`, { patience: PATIENCE })).text(), list.reviver);
      if (number !== this.#loads)
        return;
      /** @type {Item[]} */
      const items = page[list.member];
      this.body.append(...items.map(item => this.#newRow(item)));
      const rest = page.continueWith === null ? null : { ...list, query: { ...list.query, [list.cursor]: String(page.continueWith) } };
      this.#table.hidden = this.body.rows.length === 0;
      say(this.#note, this.#table.hidden && !rest ? list.empty : "");
      if (rest && items.length < wanted)
        await this.#append(rest, wanted - items.length);
      else
        this.#more.offer(rest && (() => this.#append(rest, PAGE)));
    } catch (error) {
      if (number === this.#loads)
        this.#more.fail(messageOf(error), () => this.#append(list, wanted));
    }
  }
}
