// Protobuf's wire format, on byte strings. Reading checks every length, and is not recursive.
import { toText } from './bytes.js';

/** @import { Bytes } from './bytes.js' */
/** @typedef {bigint | Bytes} Value */

export class Malformed extends Error {}

/** @param {number | bigint | boolean} number */
function varint(number) {
  let bytes = '';
  let value = BigInt.asUintN(64, BigInt(number));
  for (; value >= 128n; value >>= 7n) bytes += String.fromCharCode(128 + Number(value & 127n));
  return bytes + String.fromCharCode(Number(value));
}

/** @param {Record<number, Bytes | number | bigint | boolean | undefined>} fields */
export function encode(fields) {
  return Object.entries(fields)
    .map(([number, value]) => {
      if (!value) return '';
      const tag = Number(number) * 8;
      if (typeof value === 'string') return varint(tag + 2) + varint(value.length) + value;
      return varint(tag) + varint(value);
    })
    .join('');
}

class Reader {
  /** @param {Bytes} bytes */
  constructor(bytes) {
    this.bytes = bytes;
    this.at = 0;
  }

  /** @param {number} length */
  take(length) {
    if (length > this.bytes.length - this.at) throw new Malformed('a field is truncated');
    this.at += length;
    return this.bytes.slice(this.at - length, this.at);
  }

  varint() {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.take(1).charCodeAt(0);
      value |= BigInt(byte & 127) << shift;
      if (byte < 128) return BigInt.asUintN(64, value);
    }
    throw new Malformed('a number is too long');
  }

  /** @param {number} wireType @returns {Value} */
  value(wireType) {
    switch (wireType) {
      case 0:
        return this.varint();
      case 1:
        return this.take(8);
      case 2:
        return this.take(Number(this.varint()));
      case 5:
        return this.take(4);
      default:
        throw new Malformed(`the wire type ${wireType} is not valid`);
    }
  }
}

/** @param {Value} value */
export function asBytes(value) {
  if (typeof value !== 'string') throw new Malformed('a field has a number instead of bytes');
  return value;
}

/** @param {Value} value */
export function asSigned(value) {
  if (typeof value !== 'bigint') throw new Malformed('a field has bytes instead of a number');
  return BigInt.asIntN(64, value);
}

/** The fields of one message, by their numbers. The constructor and all getters throw Malformed. */
export class Message {
  /** @param {Bytes} bytes */
  constructor(bytes) {
    /** @type {Map<number, Value[]>} */
    this.fields = new Map();
    for (const reader = new Reader(bytes); reader.at < bytes.length;) {
      const tag = reader.varint();
      const values = this.all(Number(tag >> 3n));
      values.push(reader.value(Number(tag & 7n)));
      this.fields.set(Number(tag >> 3n), values);
    }
  }

  /** @param {number} field */
  all(field) {
    return this.fields.get(field) ?? [];
  }
  /** @param {number} field */
  signed(field) {
    return asSigned(this.all(field).at(-1) ?? 0n);
  }
  /** @param {number} field */
  number(field) {
    return Number(this.signed(field));
  }
  /** Returns 64 bits in hexadecimal, or '' for 0. @param {number} field */
  id(field) {
    return this.signed(field) ? BigInt.asUintN(64, this.signed(field)).toString(16) : '';
  }
  /** @param {number} field */
  bytes(field) {
    return asBytes(this.all(field).at(-1) ?? '');
  }
  /** @param {number} field */
  text(field) {
    return toText(this.bytes(field));
  }
  /** @param {number} field */
  texts(field) {
    return this.all(field).map(asBytes).map(toText);
  }
  /** @param {number} field */
  message(field) {
    return new Message(this.bytes(field));
  }
  /** @param {number} field */
  messages(field) {
    return this.all(field).map((value) => new Message(asBytes(value)));
  }
}
