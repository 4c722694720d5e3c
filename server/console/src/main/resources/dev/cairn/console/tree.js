// Draws a level of listing.js as a tree, and moves through it with the arrow keys.

import { decode, keyText } from "./bytes.js";
import { h, keyName, muted } from "./dom.js";
import { count, counted, size } from "./format.js";
import { button } from "./forms.js";
import { mayWrite } from "./user.js";

/**
 * `owner` has the `selected` key, address(key), and the actions select(key), setOpen(folder, isOpen), more(prefix),
 * create(folder), deleteFolder(folder) and deleteKey(key).
 */
export const tree = (level, owner) => h("ul", { className: "tree", onkeydown: navigate }, items(level, owner));

function items({ prefix, entries, more, later = [], note }, owner) {
  const item = (entry) => (entry.folder ? folder : leaf)(entry, prefix, owner);
  return [
    entries.map(item),
    more &&
      h(
        "li",
        {},
        node(
          button(more, () => owner.more(prefix)),
          `more ${prefix}`,
          "more",
        ),
      ),
    later.map(item),
    note && h("li", {}, muted(note)),
  ];
}

/** The ID lets the focus find the node in the next drawing. */
function node(element, id, className = "") {
  element.dataset.id = id;
  return Object.assign(element, { className: `node ${className}` });
}

const action = (symbol, title, run) => node(button(symbol, run, { title, ariaLabel: title }), title, "action");

function folder(entry, parent, owner) {
  const key = decode(entry.key);
  const label = [
    keyName(key.slice(parent.length)),
    h("small", {}, entry.more_keys ? `${count(entry.keys)}+ keys` : counted(entry.keys, "key")),
  ];
  const toggle = button(label, () => owner.setOpen(key, !entry.level), { ariaExpanded: String(!!entry.level) });
  const actions = mayWrite(key) && [
    action("+", `New key in ${keyText(key)}`, () => owner.create(key)),
    action("×", `Delete prefix ${keyText(key)}`, () => owner.deleteFolder(key)),
  ];
  return h(
    "li",
    {},
    h("div", { className: "row" }, node(toggle, `folder ${key}`), actions),
    entry.level && h("ul", {}, items(entry.level, owner)),
  );
}

function leaf(entry, parent, owner) {
  const key = decode(entry.key);
  const onclick = (event) => {
    if (!event.ctrlKey && !event.metaKey) {
      // The tree keeps its pages and its position.
      event.preventDefault();
      document.querySelector(".tree [aria-current]")?.removeAttribute("aria-current");
      event.currentTarget.ariaCurrent = "true";
      owner.select(key);
    }
  };
  const anchor = h(
    "a",
    { href: owner.address(key), ariaCurrent: key === owner.selected ? "true" : null, onclick },
    keyName(key.slice(parent.length) || key),
    entry.value_bytes !== null && h("small", {}, size(entry.value_bytes)),
  );
  const actions = mayWrite(key) && action("×", `Delete key ${keyText(key)}`, () => owner.deleteKey(key));
  return h("li", {}, h("div", { className: "row" }, node(anchor, `key ${key}`), actions));
}

function navigate(event) {
  const NODES = ".node:not(.action)";
  const nodes = [...event.currentTarget.querySelectorAll(NODES)];
  const item = event.target.closest("li");
  const current = item?.querySelector(NODES);
  const step = (distance) => nodes[nodes.indexOf(current) + distance]?.focus();
  const move = {
    ArrowDown: () => step(1),
    ArrowUp: () => step(-1),
    ArrowRight: () => (current.ariaExpanded === "false" ? current.click() : current.ariaExpanded && step(1)),
    ArrowLeft: () =>
      current.ariaExpanded === "true"
        ? current.click()
        : item.parentElement.closest("li")?.querySelector(NODES).focus(),
    Home: () => nodes[0].focus(),
    End: () => nodes.at(-1).focus(),
  }[event.key];
  if (move && current && !event.altKey) {
    event.preventDefault();
    move();
  }
}
