// Loads the libraries below lib/, each at its first use. The build unpacks them there; see pom.xml.

import { h } from "./dom.js";

/** Ace empties elements by assigning "" as markup. Every other text that is assigned as markup is refused. */
globalThis.trustedTypes?.createPolicy("default", { createHTML: (text) => (text === "" ? text : null) });

const failures = new Map();

/** A browser does not fetch a module again that has failed to load, so each further attempt has another URL. */
export async function library(path) {
  const attempt = failures.get(path) ?? 0;
  try {
    return await import(`./lib/${path}?${attempt}`);
  } catch (error) {
    failures.set(path, attempt + 1);
    throw new Error("The member has not sent a part of the editor. If that repeats, reload the page.", {
      cause: error,
    });
  }
}

export async function loadAce() {
  await library("ace/ace.js");
  await library("ace/ext-searchbox.js");
  const { ace } = globalThis;
  if (!ace.config.get("useStrictCSP")) {
    ace.config.set("useStrictCSP", true);
    document.head.prepend(h("link", { rel: "stylesheet", href: "lib/ace/ace.css" }));
  }
  return ace;
}

/** Ace's rules for the highlighting of a language. */
export async function modeOf({ mode }) {
  const ace = await loadAce();
  if (mode !== "text") {
    await library(`ace/mode-${mode}.js`);
  }
  return new (ace.require(`ace/mode/${mode}`).Mode)();
}
