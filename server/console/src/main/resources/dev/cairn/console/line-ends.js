// The editor has one kind of line end. This keeps the real ones beside it, so that lines keep theirs through an edit.

const LINE_END = /\r\n|\r|\n/g;

export class LineEnds {
  #ends;
  #usual;

  /** The editor's command that is running, and the ends of the texts that it has removed or pastes, by their lines. */
  #command;
  #known = new Map();

  /** The removed ends that Undo and Redo will put back, the next one last. */
  #history = { undo: [], redo: [] };

  constructor(text) {
    this.#ends = text.match(LINE_END) ?? [];
    this.#usual = this.#ends[0] ?? "\n";
  }

  /** Announces that a command begins, or without a name that it has ended. */
  run(command) {
    this.#command = command;
    this.#known.clear();
  }

  /** Announces a text that is about to be inserted. */
  expect(text) {
    this.#known.set(text.replace(LINE_END, "\n"), text.match(LINE_END));
  }

  /** Follows a change of Ace's document. A line that is typed ends like the first one did. */
  apply({ action, start, end, lines }) {
    const replayed = this.#history[this.#command];
    if (!replayed) {
      this.#history.redo = [];
    }
    if (lines.length === 1) {
      return;
    }
    const text = lines.join("\n");
    const before = this.#ends.slice(0, start.row);
    if (action === "insert") {
      const inserted =
        replayed?.splice(1 - lines.length).reverse() ??
        this.#known.get(text) ??
        Array(lines.length - 1).fill(this.#usual);
      this.#ends = before.concat(inserted, this.#ends.slice(start.row));
    } else {
      const removed = this.#ends.slice(start.row, end.row);
      const inverse = this.#command === "undo" ? "redo" : "undo";
      this.#known.set(text, removed);
      this.#history[inverse] = this.#history[inverse].concat(removed.toReversed());
      this.#ends = before.concat(this.#ends.slice(end.row));
    }
  }

  join(lines) {
    return lines.map((line, i) => line + (this.#ends[i] ?? "")).join("");
  }
}
