// The editor has one kind of line end. This keeps the real ones beside it, so that lines keep theirs through an edit.

export class LineEnds {
  #ends;
  #usual;

  constructor(text) {
    this.#ends = text.match(/\r\n|\r|\n/g) ?? [];
    this.#usual = this.#ends[0] ?? "\n";
  }

  /** Follows a change of Ace's document. A new line ends like the first one did. */
  apply({ action, start, end }) {
    const lines = end.row - start.row;
    if (lines > 0) {
      const inserted = Array(action === "insert" ? lines : 0).fill(this.#usual);
      const rest = this.#ends.slice(action === "insert" ? start.row : end.row);
      this.#ends = this.#ends.slice(0, start.row).concat(inserted, rest);
    }
  }

  join(lines) {
    return lines.map((line, i) => line + (this.#ends[i] ?? "")).join("");
  }
}
