// The editor has one kind of line end. This keeps the real ones beside it, so that lines keep theirs through an edit.

const LINE_END = /\r\n|\r|\n/g;

export class LineEnds {
  #ends;
  #usual;

  /** The ends of the texts that were removed or pasted, by their lines. Undo keeps such texts too. */
  #known = new Map();

  constructor(text) {
    this.#ends = text.match(LINE_END) ?? [];
    this.#usual = this.#ends[0] ?? "\n";
  }

  /** Announces a text that is about to be inserted. */
  expect(text) {
    this.#known.set(text.replace(LINE_END, "\n"), text.match(LINE_END));
  }

  /** Follows a change of Ace's document. A line that is typed ends like the first one did. */
  apply({ action, start, end, lines }) {
    if (lines.length === 1) {
      return;
    }
    const text = lines.join("\n");
    const before = this.#ends.slice(0, start.row);
    if (action === "insert") {
      const inserted = this.#known.get(text) ?? Array(lines.length - 1).fill(this.#usual);
      this.#ends = before.concat(inserted, this.#ends.slice(start.row));
    } else {
      this.#known.set(text, this.#ends.slice(start.row, end.row));
      this.#ends = before.concat(this.#ends.slice(end.row));
    }
  }

  join(lines) {
    return lines.map((line, i) => line + (this.#ends[i] ?? "")).join("");
  }
}
