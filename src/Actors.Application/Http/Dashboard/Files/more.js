// The button below a list, which gets its next page. After a failure it stays, and tries again.

import { html, say } from "./dom.js";
import { once } from "./focus.js";
import { utc } from "./words.js";

export class MoreButton {
  #button;
  #table;
  #error = html("span", { class: "bad", role: "alert" });

  /**
   * @param {HTMLButtonElement} button
   * @param {HTMLTableElement} table
   */
  constructor(button, table) {
    this.#button = button;
    this.#table = table;
    button.after(" ", this.#error);
  }

  /** Call it when the first page is asked for. A list is not kept up to date, so its caption says when it was read. */
  restart() {
    this.#button.hidden = true;
    say(this.#error, "");
    say(this.#table.createCaption(), `Read at ${utc(Date.now())}`);
  }

  /** @param {?(() => Promise<unknown>)} more Gets the next page. Null at the end of the list. */
  offer(more) {
    if (!more && document.activeElement === this.#button) {
      this.#table.tabIndex = -1;
      this.#table.focus({ preventScroll: true });
    }
    this.#show("Show more", more, "");
  }

  /**
   * @param {string} error
   * @param {() => Promise<unknown>} again
   */
  fail(error, again) {
    this.#show("Try again", again, `${error} The list is not complete.`);
  }

  /**
   * @param {string} text
   * @param {?(() => Promise<unknown>)} work
   * @param {string} error
   */
  #show(text, work, error) {
    say(this.#button, text);
    say(this.#error, error);
    this.#button.hidden = !work;
    this.#button.onclick = work && (() => once(this.#button, work));
  }
}
