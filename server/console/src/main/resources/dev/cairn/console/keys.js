// The tree of keys and the search. The server sends one page of one level at a time.

import { call } from "./api.js";
import { decode, keyText, parseKey, prefixRange } from "./bytes.js";
import { bar, button, card, checkbox, field, fill, filter, h, keyName, link, muted, pending, problem } from "./dom.js";
import { count, counted, size } from "./format.js";
import { search } from "./search.js";
import { homePrefix, mayWrite, ownPrefixes, prefixField, readsPrefixes } from "./user.js";

const SEARCH_CALLS_MAX = 25;

/** Folders stay open when the view is loaded again. */
const opened = new Set();

export function show(parameters, signal) {
  const { separator = "/", search: text = "", values, key } = parameters;
  const prefix = parameters.prefix || homePrefix();
  const detail = h(
    "section",
    { ariaLabel: "Key", tabIndex: -1 },
    h("p", { className: "placeholder" }, "Select a key to see its value and history."),
  );
  const select = (bytes) =>
    fill(
      detail,
      pending(async () => (await import("./key.js")).describe(bytes)),
    );
  if (key) {
    select(parseKey(key));
  }
  if (!readsPrefixes()) {
    return [ownPrefixes("keys"), detail];
  }
  const tree = new Tree(parameters, parseKey(separator), select, signal);
  const first = async () => {
    const root = parseKey(prefix);
    const items = await (text
      ? tree.search({ prefix: btoa(root), text: btoa(parseKey(text)), in_values: !!values })
      : tree.level(root));
    performance.mark("keys-shown");
    return h("ul", { className: "tree" }, items);
  };
  const fields = filter(
    "keys",
    "Show",
    prefixField(prefix),
    field("Separator", "separator", { value: separator, size: 2 }),
    field("Search", "search", { value: text }),
    checkbox("in values too", "values", !!values),
  );
  // The prefix as typed, whether or not the tree shows it yet.
  const typed = () => parseKey(fields.elements.prefix.value || homePrefix());
  const action = (label, module, name) => button(label, async () => (await import(module))[name](typed()));
  const actions = bar(
    mayWrite() && [action("New key", "./edit.js", "createKey"), action("Import", "./transfer.js", "importKeys")],
    action("Export prefix", "./transfer.js", "exportKeys"),
    mayWrite() && action("Delete prefix", "./edit.js", "deletePrefix"),
  );
  return [ownPrefixes("keys"), fields, h("div", { className: "split" }, card(null, actions, pending(first)), detail)];
}

class Tree {
  constructor(parameters, separator, select, signal) {
    Object.assign(this, { parameters, separator, select, signal, counting: Promise.resolve() });
  }

  async level(prefix, from) {
    const { entries = [], next } = await call(
      "cairn/browse",
      { prefix: btoa(prefix), separator: btoa(this.separator), from },
      this.signal,
    );
    const items = entries.map((entry) =>
      entry.folder ? this.folder(entry, prefix, entries.length === 1) : this.leaf(entry, prefix),
    );
    return [
      items.length ? items : h("li", {}, muted("No keys.")),
      next && more("More", () => this.level(prefix, next)),
    ];
  }

  async search(request, examined = 0) {
    const page = await search(request, 1, SEARCH_CALLS_MAX, this.signal);
    examined += page.examined;
    const progress = `${counted(examined, "key")} searched`;
    return [
      page.entries.map((entry) => this.leaf(entry, "")),
      page.next
        ? more(`${progress}; continue`, () => this.search({ ...request, from: page.next }, examined))
        : h("li", {}, muted(`All ${progress}.`)),
    ];
  }

  /** The server counts only small folders. The others are counted afterwards, one at a time. */
  keyCount(entry) {
    const label = h("small", {}, entry.more_keys ? `${count(entry.keys)}+ keys` : counted(entry.keys, "key"));
    if (entry.more_keys) {
      const request = { ...prefixRange(decode(entry.key)), count_only: true, serializable: true };
      this.counting = this.counting
        .then(async () => fill(label, counted((await call("kv/range", request, this.signal)).count, "key")))
        // The lower bound stays.
        .catch(() => {});
    }
    return label;
  }

  folder(entry, parent, isOnlyEntry) {
    const key = decode(entry.key);
    const children = h("ul");
    const ontoggle = async ({ target }) => {
      if (target.open) {
        opened.add(key);
        fill(children, await this.level(key).catch(problem));
      } else {
        opened.delete(key);
      }
    };
    const open = opened.has(key) || (isOnlyEntry && !parent) || parseKey(this.parameters.key ?? "").startsWith(key);
    return h(
      "li",
      {},
      h(
        "details",
        { open, ontoggle },
        h("summary", {}, keyName(key.slice(parent.length)), this.keyCount(entry)),
        children,
      ),
    );
  }

  leaf(entry, parent) {
    const key = decode(entry.key);
    const item = link(
      "keys",
      { ...this.parameters, key: keyText(key) },
      keyName(key.slice(parent.length) || key),
      h("small", {}, size(entry.value_bytes)),
    );
    item.ariaCurrent = keyText(key) === this.parameters.key ? "true" : null;
    item.onclick = (event) => {
      if (!event.ctrlKey && !event.metaKey) {
        // The tree keeps its pages and its position.
        event.preventDefault();
        history.pushState(null, "", item.href);
        document.querySelector(".tree [aria-current]")?.removeAttribute("aria-current");
        item.ariaCurrent = "true";
        this.select(key).focus();
      }
    };
    return h("li", {}, item);
  }
}

/** A button that is replaced by the next page. */
function more(label, load) {
  const item = h(
    "li",
    {},
    button(label, async () => {
      const page = h("ul", {}, await load());
      const first = page.querySelector("a, summary, button");
      item.replaceWith(...page.children);
      first?.focus();
    }),
  );
  return item;
}
