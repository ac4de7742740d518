// Reads the parts of an ONNX file that the face detector and the face mesh use. The numbers are the fields of onnx.proto.

/** A tensor. Integers, which the detector uses only for shapes, are held as floats too. */
export interface Tensor {
  dims: number[];
  data: Float32Array;
}

export interface Operation {
  type: string;
  inputs: string[];
  output: string;
  /** The attributes that are an integer or a list of integers. */
  ints: Record<string, number[]>;
  /** Whether auto_pad keeps the size. */
  isSame?: boolean;
  /** The tensor of a Constant. */
  value?: Tensor;
}

export interface Graph {
  weights: Map<string, Tensor>;
  operations: Operation[];
}

/** Message is a protocol buffer message, split into its fields. */
class Message {
  private readonly fields: [field: number, value: number | Uint8Array][] = [];

  constructor(bytes: Uint8Array) {
    const cursor = { bytes, at: 0 };
    while (cursor.at < bytes.length) {
      const tag = varint(cursor);
      const wire = tag & 7;
      if (wire === 0) {
        this.fields.push([tag >> 3, varint(cursor)]);
        continue;
      }
      const length = wire === 2 ? varint(cursor) : wire === 5 ? 4 : 8;
      if (length < 0 || cursor.at + length > bytes.length) throw new Error("the model is cut short");
      this.fields.push([tag >> 3, bytes.subarray(cursor.at, (cursor.at += length))]);
    }
  }

  bytes(field: number): Uint8Array[] {
    return this.fields.flatMap(([f, v]) => (f === field && typeof v !== "number" ? [v] : []));
  }

  messages(field: number): Message[] {
    return this.bytes(field).map((b) => new Message(b));
  }

  strings(field: number): string[] {
    return this.bytes(field).map((b) => new TextDecoder().decode(b));
  }

  /** Returns a field's integers, packed or not. */
  ints(field: number): number[] {
    const all: number[] = [];
    for (const [f, v] of this.fields) {
      if (f !== field) continue;
      if (typeof v === "number") all.push(v);
      else for (const cursor = { bytes: v, at: 0 }; cursor.at < v.length; ) all.push(varint(cursor));
    }
    return all;
  }
}

function varint(cursor: { bytes: Uint8Array; at: number }): number {
  let value = 0n;
  for (let shift = 0n; shift < 70n && cursor.at < cursor.bytes.length; shift += 7n) {
    const byte = cursor.bytes[cursor.at++];
    value |= BigInt(byte & 127) << shift;
    if (byte < 128) return Number(BigInt.asIntN(64, value));
  }
  throw new Error("the model is cut short");
}

function readTensor(m: Message): Tensor {
  const [float, int64] = [1, 7];
  const [type] = m.ints(2);
  const [raw] = m.bytes(9);
  if (!raw || (type !== float && type !== int64)) throw new Error(`a tensor of type ${type} is not supported`);
  const { buffer } = new Uint8Array(raw); // a copy, which is aligned
  return { dims: m.ints(1), data: type === float ? new Float32Array(buffer) : Float32Array.from(new BigInt64Array(buffer), Number) };
}

function readOperation(m: Message): Operation {
  const operation: Operation = { type: m.strings(4)[0], inputs: m.strings(1), output: m.strings(2)[0], ints: {} };
  for (const attribute of m.messages(5)) {
    const [tensor] = attribute.messages(5);
    if (tensor) operation.value = readTensor(tensor);
    else if (attribute.strings(4)[0] === "SAME_UPPER") operation.isSame = true;
    else operation.ints[attribute.strings(1)[0]] = [...attribute.ints(3), ...attribute.ints(8)];
  }
  return operation;
}

/** Reads a model, and throws if the bytes are not one. */
export function readGraph(model: Uint8Array): Graph {
  const [graph] = new Message(model).messages(7);
  if (!graph) throw new Error("the model has no graph");
  return { weights: new Map(graph.messages(5).map((m) => [m.strings(8)[0], readTensor(m)])), operations: graph.messages(1).map(readOperation) };
}
