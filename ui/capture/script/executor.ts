// Runs the face detector and the face mesh in plain JavaScript. ONNX Runtime for the web would be faster, but it is ten times the
// size of the whole page and needs 'wasm-unsafe-eval'. Only the forms of each operator that these two use are supported.
import type { Graph, Operation, Tensor } from "./onnx";

const product = (dims: number[]): number => dims.reduce((a, b) => a * b, 1);
const zeros = (dims: number[]): Tensor => ({ dims, data: new Float32Array(product(dims)) });

/** Surrounds each channel with zeros: `by` rows and columns before it, and `after` behind it. */
function pad(x: Tensor, by: number, after: number): Tensor {
  if (by + after === 0) return x;
  const [, channels, height, width] = x.dims;
  const y = zeros([1, channels, height + by + after, width + by + after]);
  for (let c = 0; c < channels; c++) {
    for (let row = 0; row < height; row++) {
      const from = (c * height + row) * width;
      y.data.set(x.data.subarray(from, from + width), (c * y.dims[2] + row + by) * y.dims[3] + by);
    }
  }
  return y;
}

/** Convolves each channel of a padded x with its own 3×3 kernel. */
function depthwise(x: Tensor, w: Float32Array, bias: Float32Array, stride: number, y: Tensor): void {
  const [, channels, height, width] = y.dims;
  const [v, out, line] = [x.data, y.data, x.dims[3]];
  for (let c = 0, o = 0; c < channels; c++) {
    const [w0, w1, w2, w3, w4, w5, w6, w7, w8] = w.subarray(9 * c);
    const b = bias[c];
    for (let row = 0; row < height; row++) {
      for (let i = (c * x.dims[2] + row * stride) * line, end = o + width; o < end; o++, i += stride) {
        const j = i + line;
        const k = j + line;
        out[o] = b + w0 * v[i] + w1 * v[i + 1] + w2 * v[i + 2] + w3 * v[j] + w4 * v[j + 1] + w5 * v[j + 2] + w6 * v[k] + w7 * v[k + 1] + w8 * v[k + 2];
      }
    }
  }
}

/** Returns one plane for each channel and kernel position (im2col), which turns a convolution into a matrix product. */
function unfold(x: Tensor, kernel: number, stride: number, dilation: number, height: number, width: number): Float32Array {
  if (kernel === 1 && stride === 1) return x.data;
  const [, channels, lines, line] = x.dims;
  const [v, planes] = [x.data, new Float32Array(channels * kernel * kernel * height * width)];
  for (let c = 0, o = 0; c < channels; c++) {
    for (let k = 0; k < kernel * kernel; k++) {
      const corner = (c * lines + Math.floor(k / kernel) * dilation) * line + (k % kernel) * dilation;
      for (let row = 0; row < height; row++) {
        for (let i = corner + row * stride * line, end = o + width; o < end; o++, i += stride) planes[o] = v[i];
      }
    }
  }
  return planes;
}

/** Computes out = w × planes + bias. Nearly all time is spent here, so it keeps two channels of four pixels in registers. */
function multiply(w: Float32Array, planes: Float32Array, bias: Float32Array, pixels: number, out: Float32Array): void {
  const depth = w.length / bias.length;
  for (let p = 0; p < pixels; p += 4) {
    for (let c = 0; c < bias.length; c += 2) {
      let a0 = bias[c], a1 = a0, a2 = a0, a3 = a0;
      let b0 = bias[c + 1], b1 = b0, b2 = b0, b3 = b0;
      for (let k = c * depth, end = k + depth, i = p; k < end; k++, i += pixels) {
        const wa = w[k], wb = w[k + depth], v0 = planes[i], v1 = planes[i + 1], v2 = planes[i + 2], v3 = planes[i + 3];
        a0 += wa * v0; a1 += wa * v1; a2 += wa * v2; a3 += wa * v3;
        b0 += wb * v0; b1 += wb * v1; b2 += wb * v2; b3 += wb * v3;
      }
      const a = c * pixels + p, b = a + pixels;
      out[a] = a0; out[a + 1] = a1; out[a + 2] = a2; out[a + 3] = a3;
      out[b] = b0; out[b + 1] = b1; out[b + 2] = b2; out[b + 3] = b3;
    }
  }
}

/** Is multiply for the few values of any other shape. */
function multiplySlowly(w: Float32Array, planes: Float32Array, bias: Float32Array, pixels: number, out: Float32Array): void {
  const depth = w.length / bias.length;
  for (let o = 0; o < out.length; o++) {
    const c = Math.floor(o / pixels);
    let sum = bias[c];
    for (let k = c * depth, end = k + depth, i = o % pixels; k < end; k++, i += pixels) sum += w[k] * planes[i];
    out[o] = sum;
  }
}

/** Returns factor × x + offset, with one of each for every channel. */
function scaleChannels(x: Tensor, factor: (c: number) => number, offset: (c: number) => number): Tensor {
  const [y, plane] = [zeros(x.dims), x.dims[2] * x.dims[3]];
  for (let c = 0, i = 0, v = x.data, out = y.data; c < x.dims[1]; c++) {
    for (const end = i + plane, a = factor(c), b = offset(c); i < end; i++) out[i] = a * v[i] + b;
  }
  return y;
}

function convolve([input, w, bias = zeros([w.dims[0]])]: Tensor[], { ints, isSame }: Operation): Tensor {
  const [[stride], [dilation], [groups], [channels, , kernel]] = [ints.strides ?? [1], ints.dilations ?? [1], ints.group ?? [1], w.dims];
  if (groups === channels && kernel === 1) return scaleChannels(input, (c) => w.data[c], (c) => bias.data[c]);
  const side = input.dims[2];
  const padding = isSame ? Math.max(0, (Math.ceil(side / stride) - 1) * stride + kernel - side) : 2 * (ints.pads?.[0] ?? 0);
  const x = pad(input, padding >> 1, padding - (padding >> 1));
  const [height, width] = x.dims.slice(2).map((side) => Math.floor((side - dilation * (kernel - 1) - 1) / stride) + 1);
  const y = zeros([1, channels, height, width]);
  if (groups === 1) {
    const fitsRegisters = channels % 2 === 0 && (height * width) % 4 === 0;
    (fitsRegisters ? multiply : multiplySlowly)(w.data, unfold(x, kernel, stride, dilation, height, width), bias.data, height * width, y.data);
  } else if (groups === channels && kernel === 3 && dilation === 1) {
    depthwise(x, w.data, bias.data, stride, y);
  } else {
    throw new Error(`a convolution of shape ${w.dims} is not supported`);
  }
  return y;
}

/** Keeps the largest of every 2×2 values. */
function maxPool([{ dims: [, channels, height, width], data: v }]: Tensor[]): Tensor {
  const y = zeros([1, channels, height / 2, width / 2]);
  for (let row = 0, o = 0, out = y.data; row < channels * height; row += 2) {
    for (let i = row * width, end = i + width; i < end; i += 2) out[o++] = Math.max(v[i], v[i + 1], v[i + width], v[i + width + 1]);
  }
  return y;
}

/** Appends channels of zeros. */
function padChannels([x, pads]: Tensor[]): Tensor {
  const y = zeros([1, x.dims[1] + pads.data[5], x.dims[2], x.dims[3]]);
  y.data.set(x.data);
  return y;
}

/** Normalises each channel, with the default epsilon. */
function normalise([x, scale, bias, mean, variance]: Tensor[]): Tensor {
  const factor = (c: number): number => scale.data[c] / Math.sqrt(variance.data[c] + 1e-5);
  return scaleChannels(x, factor, (c) => bias.data[c] - factor(c) * mean.data[c]);
}

function relu([x]: Tensor[]): Tensor {
  const y = zeros(x.dims);
  for (let i = 0, v = x.data, out = y.data; i < v.length; i++) out[i] = (v[i] + Math.abs(v[i])) / 2; // no branch to mispredict
  return y;
}

/** Returns an operator on two tensors, of which the second has the shape of the first or is a scalar. */
function elementwise(f: (a: number, b: number) => number): (inputs: Tensor[]) => Tensor {
  return ([a, b]) => ({ dims: a.dims, data: a.data.map((v, i) => f(v, b.data[i % b.data.length])) });
}

/** Is the sum as elementwise would give it, without a call for each of the mesh's many values. */
function add([a, b]: Tensor[]): Tensor {
  if (b.data.length !== a.data.length) return elementwise((x, y) => x + y)([a, b]);
  const y = zeros(a.dims);
  for (let i = 0, u = a.data, v = b.data, out = y.data; i < out.length; i++) out[i] = u[i] + v[i];
  return y;
}

function concat(inputs: Tensor[], { ints: { axis: [axis] } }: Operation): Tensor {
  const y = zeros(inputs[0].dims.map((d, i) => (i === axis ? inputs.reduce((sum, x) => sum + x.dims[axis], 0) : d)));
  const rows = product(y.dims.slice(0, axis));
  let offset = 0;
  for (const { data } of inputs) {
    const [length, line] = [data.length / rows, y.data.length / rows];
    for (let row = 0; row < rows; row++) for (let i = 0; i < length; i++) y.data[row * line + offset + i] = data[row * length + i];
    offset += length;
  }
  return y;
}

/** Slices the last axis. */
function slice([x]: Tensor[], { ints: { starts: [start], ends: [end] } }: Operation): Tensor {
  const line = x.dims[x.dims.length - 1];
  const length = Math.min(end, line) - start;
  const y = zeros([...x.dims.slice(0, -1), length]);
  for (let i = 0; i < y.data.length; i++) y.data[i] = x.data[Math.floor(i / length) * line + start + (i % length)];
  return y;
}

/** Moves the channels to the last axis, or from there. */
function transpose([{ dims, data }]: Tensor[], { ints: { perm } }: Operation): Tensor {
  const y = zeros(perm.map((axis) => dims[axis]));
  const columns = perm[1] === 3 ? dims[3] : dims[2] * dims[3];
  for (let row = 0, i = 0, rows = data.length / columns, out = y.data; row < rows; row++) {
    for (let column = 0; column < columns; column++) out[column * rows + row] = data[i++];
  }
  return y;
}

const operators: Record<string, (inputs: Tensor[], operation: Operation) => Tensor> = {
  Add: add,
  BatchNormalization: normalise,
  Concat: concat,
  Constant: (_, { value }) => value ?? zeros([]),
  Conv: convolve,
  Div: elementwise((a, b) => a / b),
  Exp: ([x]) => ({ dims: x.dims, data: x.data.map(Math.exp) }),
  Gather: ([x, index]) => ({ dims: [], data: Float32Array.of(x.data[index.data[0]]) }),
  MaxPool: maxPool,
  Mul: elementwise((a, b) => a * b),
  Pad: padChannels,
  Relu: relu,
  Reshape: ([x, shape]) => ({ dims: Array.from(shape.data, (d) => (d < 0 ? x.data.length / -product([...shape.data]) : d)), data: x.data }),
  Shape: ([x]) => ({ dims: [x.dims.length], data: Float32Array.from(x.dims) }),
  Slice: slice,
  Softmax: ([x]) => ({ dims: x.dims, data: x.data.map((v, i) => 1 / (1 + Math.exp(x.data[i ^ 1] - v))) }), // of two classes
  Sub: elementwise((a, b) => a - b),
  Transpose: transpose,
  Unsqueeze: ([x]) => ({ dims: [1, ...x.dims], data: x.data }),
};

/** Runs a graph on its input, and returns the named outputs. */
export function execute(graph: Graph, input: Tensor, outputs: string[]): Tensor[] {
  const values = new Map(graph.weights).set("input", input).set("input_1", input);
  const get = (name: string): Tensor => {
    const tensor = values.get(name);
    if (!tensor) throw new Error(`the model has no value ${name}`);
    return tensor;
  };
  for (const operation of graph.operations) {
    const operator = operators[operation.type];
    if (!operator) throw new Error(`the operator ${operation.type} is not supported`);
    values.set(operation.output, operator(operation.inputs.map(get), operation));
  }
  return outputs.map(get);
}
