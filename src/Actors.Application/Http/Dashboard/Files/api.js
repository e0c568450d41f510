// Requests to the node that served this page. When that node stops answering, the page continues with another node of the same 'actors up'.

import { sentence } from "./words.js";

const STORED = "actors-token";
const QUIET = 2500;     // milliseconds without an event, after which another node is asked; the node sends one every second

// The base URL is the folder above this file, so the page works below any prefix.
const nodes = [new URL("..", import.meta.url).href.slice(0, -1)];
let present = 0;
let token = sessionStorage.getItem(STORED) ?? "";
let asking = null;
let stream = null;      // ends the present stream of events

/** Names the other nodes that the page may use. They must be on the same host: the page sends nothing to any other. */
export function know(urls) {
  for (const url of urls) {
    if (url && new URL(canonical(url)).hostname === new URL(canonical(location.href)).hostname && !nodes.some(node => isSame(node, url)))
      nodes.push(url);
  }
}

const canonical = url => url.replace("//localhost:", "//127.0.0.1:");

const isSame = (one, other) => canonical(one) === canonical(other ?? "");

/** Continues with another node, if one of them reaches most nodes. */
export async function moveToMajority() {
  const headers = token ? { Authorization: `Bearer ${token}` } : {};
  const ask = async node => {
    const answer = await fetch(`${node}/v1/status`, { headers, signal: AbortSignal.timeout(QUIET), cache: "no-store", redirect: "error" });
    return answer.ok && !(await answer.json()).minority ? node : Promise.reject(new Error("It is in a minority too."));
  };
  const found = await Promise.any(nodes.filter((_, index) => index !== present).map(ask)).catch(() => null);
  if (found) {
    present = nodes.indexOf(found);
    stream?.abort();
  }
}

/** Sends a request to a node that answers, but not to the node at options.avoid. Returns the answer, or throws an Error with one line for a person. */
export async function send(method, path, options = {}) {
  for (let tries = 0; ; tries++) {
    let answer;
    if (isSame(nodes[present], options.avoid))
      leave(present);
    const asked = present;
    try {
      answer = await request(method, path, { ...options, signal: AbortSignal.timeout(options.patience ?? 5000) });
    } catch (error) {
      // A write may have been applied although no answer came, so it is not sent again.
      if (method !== "GET")
        throw new Error("No node answered. The change may have been made.", { cause: error });
      if (tries >= nodes.length)
        throw new Error("No node answered.", { cause: error });
      leave(asked);
      continue;
    }
    if (answer.ok)
      return answer;
    throw new Error(await complaint(answer));
  }
}

/** Calls onEvent(name, data) for everything that the node reports, without an end. Calls onLost() while no node answers. */
export async function follow(onEvent, onLost, quiet = () => QUIET) {
  for (let failures = 0; ; ) {
    const silence = stream = new AbortController();
    const asked = present;
    let timer = setTimeout(() => silence.abort(), quiet());
    try {
      const answer = await request("GET", "/v1/live", { signal: silence.signal });
      if (answer.status === 403 && token)
        await (asking ??= askToken(true).finally(() => asking = null));     // a token with limits may not see the whole cluster
      if (!answer.ok)
        throw new Error(await complaint(answer));
      let text = "";
      for await (const chunk of chunks(answer.body)) {
        failures = 0;
        clearTimeout(timer);
        timer = setTimeout(() => silence.abort(), quiet());
        const events = (text + chunk).split("\n\n");
        text = events.pop();
        for (const event of events) {
          const [, name, data] = /^event: (.*)\ndata: (.*)$/.exec(event) ?? [];
          if (name)
            onEvent(name, JSON.parse(data));
        }
      }
    } catch {
      // The node has stopped, stands still or cannot be reached.
    }
    clearTimeout(timer);
    leave(asked);
    if (++failures >= nodes.length) {
      onLost();
      await new Promise(resolve => setTimeout(resolve, 500));
    }
  }
}

async function* chunks(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  for (let part = await reader.read(); !part.done; part = await reader.read())
    yield part.value;
}

async function request(method, path, options) {
  while (true) {
    const sent = token;
    const headers = { ...options.headers, ...sent && { Authorization: `Bearer ${sent}` } };
    const answer = await fetch(nodes[present] + path, { method, headers, body: options.body, signal: options.signal, cache: "no-store", redirect: "error" });
    if (answer.status !== 401)
      return answer;
    if (sent === token)
      await (asking ??= askToken(sent !== "").finally(() => asking = null));
    if (options.signal?.aborted)
      throw new Error("The token came late.");
  }
}

function askToken(wasWrong) {
  const dialog = document.getElementById("ask-token");
  const input = document.getElementById("token");
  document.getElementById("wrong-token").hidden = !wasWrong;
  input.value = "";
  dialog.showModal();
  return new Promise(resolve => dialog.addEventListener("close", () => {
    token = input.value.trim();
    input.value = "";
    sessionStorage.setItem(STORED, token);
    resolve();
  }, { once: true }));
}

async function complaint(answer) {
  try {
    return sentence((await answer.json()).detail);
  } catch {
    return `The node answered ${answer.status}.`;
  }
}

/** Continues with the next node, unless another request has left this one already. */
function leave(node) {
  if (present === node)
    present = (present + 1) % nodes.length;
}
