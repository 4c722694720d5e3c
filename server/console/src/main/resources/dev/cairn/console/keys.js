// The tree of keys and the search. The server sends one page of one level at a time.

import { call } from "./api.js";
import { decode, keyText, parseKey, prefixOf } from "./bytes.js";
import {
  bar,
  button,
  checkbox,
  count,
  field,
  fill,
  filter,
  h,
  keyName,
  link,
  muted,
  pending,
  problem,
  size,
} from "./dom.js";
import { writable } from "./settings.js";

/** Each takes the server a fifth of a second at most. */
const SEARCH_CALLS_MAX = 25;

/** Folders stay open when the view is loaded again. */
const opened = new Set();

export function show(parameters, signal, user) {
  const { prefix = "", separator = "/", search = "", values, key } = parameters;
  const detail = h("section", { ariaLabel: "Key", tabIndex: -1 });
  const select = (bytes) =>
    fill(
      detail,
      pending(async () => (await import("./key.js")).describe(bytes)),
    );
  const tree = new Tree(parameters, parseKey(separator), select, signal);
  const root = parseKey(prefix);
  const first = async () => {
    try {
      const items = await (search
        ? tree.search({ prefix: btoa(root), text: btoa(parseKey(search)), in_values: !!values })
        : tree.level(root));
      performance.mark("keys-shown");
      return h("ul", { className: "tree" }, items);
    } catch (error) {
      return [problem(error), user && (await readablePrefixes(user))];
    }
  };
  if (key) {
    select(parseKey(key));
  }
  const action = (label, module, name) => button(label, async () => (await import(module))[name](root));
  return [
    filter(
      "keys",
      "Show",
      field("Prefix", "prefix", { value: prefix }),
      field("Separator", "separator", { value: separator, size: 2 }),
      field("Search", "search", { value: search }),
      checkbox("in values too", "values", !!values),
    ),
    bar(
      writable && [
        action("New key", "./edit.js", "createKey"),
        action("Delete prefix", "./edit.js", "deletePrefix"),
        action("Import", "./transfer.js", "importKeys"),
      ],
      action("Export prefix", "./transfer.js", "exportKeys"),
    ),
    h("div", { className: "split" }, pending(first), detail),
  ];
}

class Tree {
  constructor(parameters, separator, select, signal) {
    Object.assign(this, { parameters, separator, select, signal });
  }

  async level(prefix, from) {
    const { entries = [], next } = await call(
      "cairn/browse",
      { prefix: btoa(prefix), separator: btoa(this.separator), from },
      this.signal,
    );
    const items = entries.map((entry) =>
      entry.folder ? this.folder(decode(entry.key), prefix, entries.length === 1) : this.leaf(entry, prefix),
    );
    return [
      items.length ? items : h("li", {}, muted("No keys.")),
      next && more("More", () => this.level(prefix, next)),
    ];
  }

  async search(request, examined = 0) {
    let page = { next: request.from };
    let calls = 0;
    do {
      page = await call("cairn/search", { ...request, from: page.next }, this.signal);
      examined += Number(page.examined ?? 0);
    } while (page.next && !page.entries && ++calls < SEARCH_CALLS_MAX);
    const progress = `${count(examined)} keys searched`;
    return [
      page.entries?.map((entry) => this.leaf(entry, "")),
      page.next
        ? more(`${progress}; continue`, () => this.search({ ...request, from: page.next }, examined))
        : h("li", {}, muted(`All ${progress}.`)),
    ];
  }

  folder(key, parent, isOnlyEntry) {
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
    return h("li", {}, h("details", { open, ontoggle }, h("summary", {}, keyName(key.slice(parent.length))), children));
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

async function readablePrefixes(name) {
  const { roles = [] } = await call("auth/user/get", { name });
  const granted = await Promise.all(roles.map((role) => call("auth/role/get", { role })));
  const readable = granted.flatMap((role) => role.perm ?? []).filter((permission) => permission.permType !== "WRITE");
  const item = (permission) => {
    const text = keyText(prefixOf(permission) ?? decode(permission.key));
    return h("li", {}, link("keys", prefixOf(permission) === null ? { key: text } : { prefix: text }, text));
  };
  return readable.length > 0 && [muted("Your roles may read:"), h("ul", {}, readable.map(item))];
}
