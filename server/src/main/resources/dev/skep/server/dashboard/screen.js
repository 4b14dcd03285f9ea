const MAX_SCROLLBACK = 1000;
const MAX_SEQUENCE_LENGTH = 4096;
const DEFAULT_STYLE = Object.freeze({});

/** Matches one escape sequence, one control character, or a run of printable text. */
const TOKEN = /\x1b\[([<-?]?)([\d;:]*)([ -/]*)([@-~])|\x1b[\]PX^_][^\x07\x1b]*(?:\x07|\x1b\\)|\x1b([ -/]+)([0-~])|\x1b([0-OQ-WYZ\\`-~])|[\0-\x1a\x1c-\x1f\x7f]|[^\0-\x1f\x7f]+/y;

/** Matches the start of an escape sequence that may be completed by the next write. */
const INCOMPLETE_SEQUENCE = /^\x1b(?:\[[<-?]?[\d;:]*[ -/]*|[\]PX^_][^\x07\x1b]*\x1b?|[ -/]*)$/;

const WIDE = /[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff00-\uff60\uffe0-\uffe6]|\p{Emoji_Presentation}/u;
const COMBINING = /^[\p{M}\u200d]/u;

/** The DEC Special Graphics character set, which maps ASCII characters to line-drawing characters. */
const LINE_DRAWING = new Map([...'`afgjklmnopqrstuvwxyz{|}~'].map((letter, i) => [letter, [...'◆▒°±┘┐┌└┼⎺⎻─⎼⎽├┤┴┬│≤≥π≠£·'][i]]));

const SGR_SET = { 1: 'bold', 2: 'faint', 3: 'italic', 4: 'underline', 7: 'inverse', 9: 'strikethrough' };
const SGR_RESET = { 22: ['bold', 'faint'], 23: ['italic'], 24: ['underline'], 27: ['inverse'], 29: ['strikethrough'], 39: ['foreground'], 49: ['background'] };

/** Converts an entry of the 256-color palette to a CSS color. The 16 theme colors are returned as their index. */
function paletteColor(number) {
  if (number < 16) return number;
  if (number > 231) return `rgb(${Array(3).fill(8 + 10 * (number - 232)).join()})`;
  const level = (step) => (step ? 55 + 40 * step : 0);
  const cube = number - 16;
  return `rgb(${[Math.floor(cube / 36), Math.floor(cube / 6) % 6, cube % 6].map(level).join()})`;
}

/**
 * A terminal emulator that is independent of the DOM. It maintains a grid of cells and interprets the commonly
 * used xterm control sequences (ECMA-48 and DEC private modes). Unknown sequences are ignored.
 */
export class Screen {
  /** Rows that have scrolled off the top of the screen. */
  scrollback = [];
  /** Number of rows that have been dropped from the scrollback buffer. */
  droppedRows = 0;
  row = 0;
  column = 0;
  modes = { wrap: true, cursor: true };
  #style = DEFAULT_STYLE;
  #unparsed = '';
  #lastCharacter = ' ';
  #savedCursor = {};
  #primaryBuffer;

  /** Creates an empty screen. `respond` receives the responses to queries such as a cursor position request. */
  constructor(columns, rows, respond) {
    this.respond = respond;
    this.columns = columns;
    this.rows = Array.from({ length: rows }, () => []);
    this.#setRegion(0, rows - 1);
  }

  write(text) {
    const input = this.#unparsed + text;
    let offset = 0;
    while (offset < input.length) {
      TOKEN.lastIndex = offset;
      const token = TOKEN.exec(input);
      if (!token && input.length - offset < MAX_SEQUENCE_LENGTH && INCOMPLETE_SEQUENCE.test(input.slice(offset))) break;
      if (token) this.#handleToken(token);
      offset = token ? TOKEN.lastIndex : offset + 1;
    }
    this.#unparsed = input.slice(offset);
  }

  resize(columns, rows) {
    this.columns = columns;
    while (this.rows.length > rows) {
      if (this.row < this.rows.length - 1) this.rows.pop();
      else {
        this.#pushScrollback(this.rows.shift());
        this.row--;
      }
    }
    while (this.rows.length < rows) this.rows.push([]);
    this.column = Math.min(this.column, columns - 1);
    this.#setRegion(0, rows - 1);
  }

  #setRegion(top, bottom) {
    this.top = top;
    this.bottom = bottom;
  }

  #pushScrollback(row) {
    if (this.#primaryBuffer) return;
    this.scrollback.push(row);
    if (this.scrollback.length > MAX_SCROLLBACK) {
      this.scrollback.shift();
      this.droppedRows++;
    }
  }

  #handleToken([text, prefix, params, intermediates, final, charset, set, escape]) {
    if (final) {
      if (!intermediates) this.#handleCsi(prefix + final, params.split(/[;:]/).map(Number));
      else if (intermediates === '!' && final === 'p') this.#reset();
    } else if (charset) {
      if (charset === '(') this.lineDrawing = set === '0';
    } else if (escape) this.#handleEscape(escape);
    else if (text < ' ' || text === '\x7f') this.#handleControl(text);
    else if (text[0] !== '\x1b') for (const character of text) this.#print(character);
  }

  #print(character) {
    this.#lastCharacter = character;
    const letter = this.lineDrawing ? (LINE_DRAWING.get(character) ?? character) : character;
    const isAscii = letter < '\x7f';
    if (!isAscii && COMBINING.test(letter)) {
      const last = this.rows[this.row][this.column - 1];
      if (last && last.text.length < 16) this.rows[this.row][this.column - 1] = { ...last, text: last.text + letter };
      return;
    }
    const width = !isAscii && WIDE.test(letter) ? 2 : 1;
    if (this.column + width > this.columns) {
      if (this.modes.wrap) {
        this.column = 0;
        this.#lineFeed();
      } else this.column = this.columns - width;
    }
    const row = this.#editableRow(this.column);
    if (this.modes.insert) row.splice(this.column, 0, ...Array(width).fill(this.#blank()));
    row[this.column++] = { text: letter, style: this.#style };
    if (width === 2) row[this.column++] = { text: '', style: this.#style };
    if (row.length > this.columns) row.length = this.columns;
  }

  #blank = () => ({ text: ' ', style: this.#style.background === undefined ? DEFAULT_STYLE : { background: this.#style.background } });

  /** Replaces the cursor row with a copy that is padded with spaces up to the given column, and returns the copy. */
  #editableRow(column) {
    const row = (this.rows[this.row] = [...this.rows[this.row]]);
    while (row.length < column) row.push({ text: ' ', style: DEFAULT_STYLE });
    return row;
  }

  #erase(from, to) {
    const row = this.#editableRow(from);
    for (let i = from; i < to; i++) row[i] = this.#blank();
    while (row.at(-1)?.text === ' ' && row.at(-1).style === DEFAULT_STYLE) row.pop();
  }

  #scroll(count, top = this.top, keepInScrollback = top === 0) {
    for (let i = 0; i < Math.min(Math.abs(count), this.rows.length); i++) {
      if (count > 0) {
        const [removed] = this.rows.splice(top, 1);
        if (keepInScrollback) this.#pushScrollback(removed);
        this.rows.splice(this.bottom, 0, []);
      } else {
        this.rows.splice(this.bottom, 1);
        this.rows.splice(top, 0, []);
      }
    }
  }

  #lineFeed() {
    if (this.row === this.bottom) this.#scroll(1);
    else if (this.row < this.rows.length - 1) this.row++;
  }

  #moveTo(row, column = this.column) {
    this.row = Math.max(0, Math.min(this.rows.length - 1, row));
    this.column = Math.max(0, Math.min(this.columns - 1, column));
  }

  #handleControl(character) {
    if (character === '\r') this.column = 0;
    else if (character === '\b') this.#moveTo(this.row, Math.min(this.column, this.columns) - 1);
    else if (character === '\t') this.#moveTo(this.row, 8 * Math.floor(this.column / 8) + 8);
    else if ('\n\v\f'.includes(character)) this.#lineFeed();
  }

  #handleEscape(letter) {
    if (letter === '7') this.#savedCursor = { row: this.row, column: this.column, style: this.#style };
    else if (letter === '8') this.#restoreCursor();
    else if (letter === 'D') this.#lineFeed();
    else if (letter === 'E') this.#handleControl('\r'), this.#lineFeed();
    else if (letter === 'M') this.row === this.top ? this.#scroll(-1) : this.#moveTo(this.row - 1);
    else if (letter === 'c') this.#reset(), this.#clear();
  }

  #restoreCursor() {
    const { row = 0, column = 0, style = DEFAULT_STYLE } = this.#savedCursor;
    this.#moveTo(row, column);
    this.#style = style;
  }

  #reset() {
    this.modes = { wrap: true, cursor: true };
    this.#style = DEFAULT_STYLE;
    this.lineDrawing = false;
    this.#setRegion(0, this.rows.length - 1);
  }

  #clear() {
    this.rows = this.rows.map(() => []);
    this.#moveTo(0, 0);
  }

  #handleCsi(name, params) {
    const [first, second = 0] = params;
    const count = Math.min(first || 1, 9999);
    const handlers = {
      A: () => this.#moveTo(this.row - count),
      B: () => this.#moveTo(this.row + count),
      C: () => this.#moveTo(this.row, this.column + count),
      D: () => this.#moveTo(this.row, Math.min(this.column, this.columns - 1) - count),
      E: () => this.#moveTo(this.row + count, 0),
      F: () => this.#moveTo(this.row - count, 0),
      G: () => this.#moveTo(this.row, count - 1),
      H: () => this.#moveTo(count - 1, (second || 1) - 1),
      J: () => this.#eraseRows(first),
      K: () => this.#erase(first ? 0 : this.column, first === 1 ? this.column + 1 : this.columns),
      L: () => this.#ifInRegion(() => this.#scroll(-count, this.row)),
      M: () => this.#ifInRegion(() => this.#scroll(count, this.row, false)),
      P: () => this.#editableRow(this.column).splice(this.column, count),
      S: () => this.#scroll(count),
      T: () => this.#scroll(-count),
      X: () => this.#erase(this.column, Math.min(this.columns, this.column + count)),
      Z: () => this.#moveTo(this.row, 8 * Math.ceil(this.column / 8) - 8),
      b: () => this.#repeat(count),
      '@': () => this.#insert(Math.min(count, this.columns)),
      c: () => this.respond('\x1b[?1;2c'),
      d: () => this.#moveTo(count - 1),
      h: () => first === 4 && (this.modes.insert = true),
      l: () => first === 4 && (this.modes.insert = false),
      m: () => this.#applySgr(params),
      n: () => this.respond(first === 6 ? `\x1b[${this.row + 1};${Math.min(this.column, this.columns - 1) + 1}R` : '\x1b[0n'),
      r: () => this.#setMargins(count - 1, (second || this.rows.length) - 1),
      s: () => this.#handleEscape('7'),
      u: () => this.#handleEscape('8'),
      '?h': () => params.forEach((mode) => this.#setMode(mode, true)),
      '?l': () => params.forEach((mode) => this.#setMode(mode, false)),
    };
    handlers['`'] = handlers.G;
    handlers.f = handlers.H;
    handlers.a = handlers.C;
    handlers.e = handlers.B;
    if (Object.hasOwn(handlers, name)) handlers[name]();
  }

  #repeat(count) {
    for (let i = 0; i < count; i++) this.#print(this.#lastCharacter);
  }

  #ifInRegion(change) {
    if (this.row >= this.top && this.row <= this.bottom) change();
  }

  #insert(count) {
    const row = this.#editableRow(this.column);
    row.splice(this.column, 0, ...Array(count).fill(this.#blank()));
    if (row.length > this.columns) row.length = this.columns;
  }

  #eraseRows(mode) {
    if (mode === 3) this.scrollback = [];
    else if (mode === 2) this.rows = this.rows.map(() => []);
    else {
      this.#erase(mode ? 0 : this.column, mode ? this.column + 1 : this.columns);
      this.rows = this.rows.map((row, i) => ((mode ? i < this.row : i > this.row) ? [] : row));
    }
  }

  #setMargins(top, bottom) {
    const last = Math.min(bottom, this.rows.length - 1);
    if (top >= last) return;
    this.#setRegion(top, last);
    this.#moveTo(0, 0);
  }

  #setMode(number, on) {
    const name = { 1: 'applicationCursor', 7: 'wrap', 25: 'cursor', 2004: 'bracketedPaste' }[number];
    if (name) this.modes[name] = on;
    // Editors and pagers switch to the alternate screen buffer, which preserves the primary buffer.
    if ([47, 1047, 1049].includes(number) && on !== Boolean(this.#primaryBuffer)) {
      if (on) {
        this.#handleEscape('7');
        this.#primaryBuffer = { rows: this.rows, saved: this.#savedCursor };
        this.rows = this.rows.map(() => []);
      } else {
        const { rows, saved } = this.#primaryBuffer;
        this.#primaryBuffer = undefined;
        this.rows = this.rows.map((_, i) => rows[i] ?? []);
        this.#savedCursor = saved;
        this.#restoreCursor();
      }
      this.#setRegion(0, this.rows.length - 1);
    }
  }

  #applySgr(params) {
    const style = { ...this.#style };
    for (let i = 0; i < params.length; i++) {
      const number = params[i];
      const layer = number < 40 || (number >= 90 && number < 100) ? 'foreground' : 'background';
      if (number === 0) Object.keys(style).forEach((name) => delete style[name]);
      else if (SGR_SET[number]) style[SGR_SET[number]] = true;
      else if (SGR_RESET[number]) SGR_RESET[number].forEach((name) => delete style[name]);
      else if (number === 38 || number === 48) {
        if (params[i + 1] === 5) style[layer] = paletteColor(Math.min(255, params[i + 2] || 0));
        else style[layer] = `rgb(${params.slice(i + 2, i + 5).join()})`;
        i += params[i + 1] === 5 ? 2 : 4;
      } else if (number >= 30 && number < 48) style[layer] = number % 10;
      else if (number >= 90 && number < 108) style[layer] = 8 + (number % 10);
    }
    this.#style = Object.keys(style).length ? Object.freeze(style) : DEFAULT_STYLE;
  }
}

/** Merges adjacent cells that have the same style into [text, style] pairs. */
export function styleRuns(row) {
  const result = [];
  for (const { text, style } of row) {
    if (result.length && result.at(-1)[1] === style) result.at(-1)[0] += text;
    else result.push([text, style]);
  }
  return result;
}
