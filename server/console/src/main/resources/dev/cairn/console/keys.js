// The view of keys: the tree or the result of a search, the actions on the open folder, and the selected key.

import { keyText, parseKey } from "./bytes.js";
import { address, bar, card, fill, go, h, keyName, muted } from "./dom.js";
import { createKey, deleteKey, deletePrefix, deleteUnseen } from "./edit.js";
import { button, checkbox, filter, keyFields, valuesOf } from "./forms.js";
import { readOnly, rights } from "./hints.js";
import { describe } from "./key.js";
import { Folders, Matches, Range } from "./listing.js";
import { live, ONCE } from "./live.js";
import { exportKeys, importKeys } from "./transfer.js";
import { tree } from "./tree.js";
import { listablePrefixOf, mayRead, mayWrite, prefixIn, readsPrefixes, startOfNewKey, writesUnseen } from "./user.js";

const REFRESH_MILLIS = 3000;

export const show = (parameters, signal) => new KeysView(parameters, signal).content();

class KeysView {
  selected;

  /** What the buttons above the tree act on: the folder last opened, that of the selected key, or the prefix. */
  folder;

  #folderName = h("div", { className: "folder" });
  #detail = h("section", { ariaLabel: "Key" });
  #leavingKey = new AbortController();
  #mustScroll = false;
  #list;

  constructor(parameters, signal) {
    Object.assign(this, { parameters, signal });
    this.root = prefixIn(parameters);
    this.separator = parseKey(parameters.separator ?? "/");
    this.text = parseKey(parameters.search ?? "");
    this.source = this.#source();
    this.isTree = this.source instanceof Folders;
  }

  #source() {
    const { start, end = "", values } = this.parameters;
    if (start) {
      return new Range(parseKey(start), parseKey(end), this.signal);
    }
    if (!readsPrefixes()) {
      return null;
    }
    return this.text
      ? new Matches({ prefix: btoa(this.root), text: btoa(this.text), in_values: !!values }, this.signal)
      : new Folders(this.root, this.separator, this.signal);
  }

  content() {
    this.#setFolder(this.root);
    fill(this.#detail, h("p", { className: "placeholder" }, "Select a key to see its value and history."));
    if (this.parameters.key) {
      this.#reveal(parseKey(this.parameters.key));
    }
    return [
      rights("keys"),
      readsPrefixes() && this.#filter(),
      h("div", { className: "split" }, card(null, this.#actions(), this.source && this.#tree()), this.#detail),
      readOnly("edit keys"),
    ];
  }

  #filter() {
    const fields = keyFields(
      ["Prefix", "prefix", this.root],
      ["Separator", "separator", this.separator, { size: 2 }],
      ["Search", "search", this.text],
    );
    const element = filter("keys", "Show", fields, checkbox("in values too", "values", !!this.parameters.values));
    element.oninput = ({ target }) =>
      target.name === "prefix" && this.#setFolder(prefixIn({ prefix: valuesOf(element, keyText).prefix }));
    return element;
  }

  /** A list that is not a tree has no folder, and its user would expect an action to take just the listed keys. */
  #actions() {
    return [
      this.isTree && this.#folderName,
      bar(
        mayWrite() && [button("New key", () => this.create(this.folder)), button("Import", importKeys)],
        this.isTree && button("Export prefix", () => exportKeys(this.folder)),
        this.isTree && mayWrite() && button("Delete prefix", () => this.deleteFolder(this.folder)),
        writesUnseen() && button("Delete unseen", () => deleteUnseen(this.selected ?? "", false)),
      ),
    ];
  }

  #tree() {
    const pauseMillis = this.source instanceof Matches ? ONCE : REFRESH_MILLIS;
    this.#list = live(
      this.signal,
      pauseMillis,
      (isRoutine) => this.source.load(isRoutine),
      (level) => tree(level, this),
    );
    this.#list.addEventListener("drawn", () => {
      performance.mark("keys-shown");
      const current = this.#mustScroll && this.#list.querySelector("[aria-current]");
      if (current) {
        current.scrollIntoView({ block: "nearest" });
        this.#mustScroll = false;
      }
    });
    return this.#list;
  }

  #setFolder(folder) {
    this.folder = folder;
    fill(this.#folderName, muted(folder ? ["Open folder: ", keyName(folder)] : "No folder is open."));
  }

  #reveal(key) {
    this.#mustScroll = true;
    this.source?.reveal?.(key);
    this.#show(key);
  }

  #show(key) {
    this.selected = key;
    this.#setFolder(this.source?.foldersOf?.(key).at(-1) ?? this.root);
    this.#leavingKey.abort();
    this.#leavingKey = new AbortController();
    fill(this.#detail, describe(key, AbortSignal.any([this.signal, this.#leavingKey.signal])));
  }

  address(key) {
    return address("keys", { ...this.parameters, key: keyText(key) });
  }

  select(key) {
    history.pushState(null, "", this.address(key));
    this.#show(key);
  }

  setOpen(folder, isOpen) {
    this.source.setOpen(folder, isOpen);
    this.#setFolder(isOpen ? folder : (this.source.foldersOf(folder).at(-2) ?? this.root));
    this.#list.reload();
  }

  more(prefix) {
    this.source.more(prefix);
    this.#list.reload();
  }

  async create(folder) {
    const key = await createKey(startOfNewKey(folder));
    if (!key || !mayRead(key) || this.signal.aborted) {
      return;
    }
    if (this.isTree && key.startsWith(this.root)) {
      history.pushState(null, "", this.address(key));
      this.#reveal(key);
      this.#list.reload();
    } else {
      go("keys", { prefix: keyText(listablePrefixOf(key) ?? ""), key: keyText(key) });
    }
  }

  deleteFolder(folder) {
    if (!folder) {
      throw new Error("Open the folder that you want to delete, or type its prefix.");
    }
    return deletePrefix(folder);
  }

  deleteKey(key) {
    return deleteKey(key);
  }
}
