// The address of the page holds what it shows. So reload, Back and a shared link work.

/** Null or an empty text removes a parameter. @typedef {Record<string, string | null>} Changes */

/** @type {{ names: string[], values: string, show: () => void }[]} */
const followers = [];

addEventListener("hashchange", () => notify([]));

const parameters = () => new URLSearchParams(location.hash.slice(1));

/** @param {string[]} names */
const valuesOf = names => JSON.stringify(names.map(place));

/**
 * A parameter of the address; empty if it has none.
 * @param {string} name
 */
export const place = name => parameters().get(name) ?? "";

/**
 * The present address with changes.
 * @param {Changes} changes
 */
export function addressWith(changes) {
  const changed = parameters();
  for (const [name, value] of Object.entries(changes)) {
    if (value)
      changed.set(name, value);
    else
      changed.delete(name);
  }
  return `#${changed}`;
}

/**
 * Changes the address. The followers of these parameters show them again, even if they are the same.
 * @param {Changes} changes
 */
export function go(changes) {
  const address = addressWith(changes);
  if (address !== (location.hash || "#"))
    history.pushState(null, "", address);
  notify(Object.keys(changes));
}

/**
 * Calls a function whenever one of the parameters changes.
 * @param {string[]} names
 * @param {() => void} show
 */
export function followPlace(names, show) {
  followers.push({ names, values: valuesOf(names), show });
}

/**
 * Lets a list of choices show a parameter, or its first choice.
 * @param {HTMLSelectElement} choices
 * @param {string} value
 */
export function select(choices, value) {
  choices.selectedIndex = Math.max(0, [...choices.options].findIndex(option => option.value === value));
}

/** @param {string[]} asked */
function notify(asked) {
  for (const follower of followers) {
    const values = valuesOf(follower.names);
    if (values === follower.values && !follower.names.some(name => asked.includes(name)))
      continue;
    follower.values = values;
    follower.show();
  }
}
