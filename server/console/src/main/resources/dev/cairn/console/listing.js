// The sources of the tree: folders, a search, and a range. Each has load(isRoutine), which returns a level
// {prefix, entries, more, later, note}, and more(prefix), which extends a level at the next load. Entries are those of
// cairn/browse, and an open folder has its `level`. `more` is a label if entries are left out; `later` follow those.

import { call } from "./api.js";
import { decode, prefixRange } from "./bytes.js";
import { counted } from "./format.js";
import { search } from "./search.js";

const SEARCH_CALLS_MAX = 25;
const PAGE_KEYS = 200;

/** Folders stay open when the user leaves the view. */
const opened = new Set();

/** The server sends one page of one level at a time. */
export class Folders {
  /** A key that is listed even if it is not on the first pages of its folder. */
  #revealed = "";
  #pages = new Map();
  #counts = new Map();
  #isNew = true;

  constructor(root, separator, signal) {
    Object.assign(this, { root, separator, signal });
  }

  /** The folders below the root that contain a key, the outermost first. */
  foldersOf(key) {
    const folders = [];
    let at = key.startsWith(this.root) && this.separator ? this.root.length : Infinity;
    while ((at = key.indexOf(this.separator, at)) >= 0 && this.separator) {
      at += this.separator.length;
      folders.push(key.slice(0, at));
    }
    return folders;
  }

  reveal(key) {
    this.#revealed = key;
    this.foldersOf(key).forEach((folder) => opened.add(folder));
  }

  setOpen(folder, isOpen) {
    opened[isOpen ? "add" : "delete"](folder);
  }

  more(prefix) {
    this.#pages.set(prefix, (this.#pages.get(prefix) ?? 1) + 1);
  }

  async load(isRoutine) {
    const level = await this.#level(this.root, isRoutine);
    this.#isNew = false;
    return level;
  }

  async #level(prefix, isRoutine) {
    const page = (from) =>
      call("cairn/browse", { prefix: btoa(prefix), separator: btoa(this.separator), from }, this.signal);
    let { entries = [], next } = await page();
    for (let pages = 1; next && pages < this.#pages.get(prefix); pages++) {
      const further = await page(next);
      [entries, next] = [entries.concat(further.entries ?? []), further.next];
    }
    const wanted = this.foldersOf(this.#revealed).find((folder) => folder.length > prefix.length) ?? this.#revealed;
    const isLeftOut = next && wanted.startsWith(prefix) && wanted >= decode(next);
    const later = isLeftOut ? ((await page(btoa(wanted))).entries ?? []).slice(0, 1) : [];
    if (this.#isNew && !prefix && entries.length === 1) {
      opened.add(decode(entries[0].key));
    }
    await Promise.all(
      [...entries, ...later].filter(({ folder }) => folder).map((each) => this.#complete(each, isRoutine)),
    );
    return { prefix, entries, more: next && "More", later, note: entries.length === 0 && "No keys." };
  }

  /** The server counts only small folders. The others are counted when no user waits. */
  async #complete(entry, isRoutine) {
    const folder = decode(entry.key);
    if (entry.more_keys && isRoutine) {
      const request = { ...prefixRange(folder), count_only: true, serializable: true };
      this.#counts.set(folder, (await call("kv/range", request, this.signal)).count);
    }
    if (entry.more_keys && this.#counts.has(folder)) {
      Object.assign(entry, { keys: this.#counts.get(folder), more_keys: false });
    }
    if (opened.has(folder)) {
      entry.level = await this.#level(folder, isRoutine);
    }
  }
}

export class Matches {
  #found;
  #continues = false;

  constructor(request, signal) {
    Object.assign(this, { request, signal });
  }

  more() {
    this.#continues = !!this.#found.next;
  }

  async load() {
    const earlier = this.#continues ? this.#found : { entries: [], examined: 0 };
    const page = await search({ ...this.request, from: earlier.next }, 1, SEARCH_CALLS_MAX, this.signal);
    const { entries, examined, next } = (this.#found = {
      entries: earlier.entries.concat(page.entries),
      examined: earlier.examined + page.examined,
      next: page.next,
    });
    this.#continues = false;
    const progress = `${counted(examined, "key")} searched`;
    return { prefix: "", entries, more: next && `${progress}; continue`, note: !next && `All ${progress}.` };
  }
}

/** For a user who may read a range that is not a prefix. */
export class Range {
  #limit = PAGE_KEYS;

  constructor(start, end, signal) {
    this.request = { key: btoa(start), range_end: btoa(end), keys_only: true, serializable: true };
    this.signal = signal;
  }

  more() {
    this.#limit += PAGE_KEYS;
  }

  async load() {
    const { kvs = [], more } = await call("kv/range", { ...this.request, limit: this.#limit }, this.signal);
    const entries = kvs.map(({ key }) => ({ key, value_bytes: null }));
    return { prefix: "", entries, more: more && "More", note: kvs.length === 0 && "No keys." };
  }
}
