// Keeps the focus where a person has left it, and lets each action happen once.

/** The control that had the focus last. @type {?{ control: Element, section: HTMLElement }} */
let last = null;

// The second click of a double click, or a key that is held, would meet a button that does something else by then.
addEventListener("click", event => ignoreIf(event, event.detail > 1 || buttonOf(event)?.ariaDisabled === "true"), { capture: true });
addEventListener("keydown", event => ignoreIf(event, event.repeat && event.key === "Enter"), { capture: true });

addEventListener("pointerdown", () => last = null);
addEventListener("focusin", ({ target }) => {
  const section = target instanceof Element ? target.closest("section") : null;
  if (section && target !== section)
    last = { control: /** @type {Element} */ (target), section };
});
new MutationObserver(restoreFocus).observe(document.body, { childList: true, subtree: true });

/**
 * Does the work of a button, unless it is at work already. A disabled button would lose the focus.
 * @param {HTMLElement} button
 * @param {() => Promise<unknown>} work
 */
export async function once(button, work) {
  if (button.ariaBusy === "true")
    return;
  button.ariaBusy = "true";
  try {
    await work();
  } finally {
    button.ariaBusy = null;
  }
}

/**
 * Scrolls to a pane that has been opened, unless its beginning is in view.
 * @param {HTMLElement} pane
 */
export function reveal(pane) {
  const { top } = pane.getBoundingClientRect();
  if (top < 0 || top > innerHeight * 2 / 3)
    pane.scrollIntoView();
}

/** @param {Event} event */
const buttonOf = event => event.target instanceof Element ? event.target.closest("button") : null;

/**
 * @param {Event} event
 * @param {boolean} isUnwanted
 */
function ignoreIf(event, isUnwanted) {
  if (!isUnwanted || !buttonOf(event))
    return;
  event.preventDefault();
  event.stopPropagation();
}

// A row is built anew when it has changed. Until it is back, its section has the focus.
function restoreFocus() {
  if (!last || last.control.isConnected || ![document.body, last.section].includes(/** @type {HTMLElement} */ (document.activeElement)))
    return;
  const { control, section } = last;
  const successor = control.ariaLabel && [...section.querySelectorAll("button")].find(button => button.ariaLabel === control.ariaLabel);
  section.tabIndex = -1;
  (successor || section).focus({ preventScroll: true });
}
