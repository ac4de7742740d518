package main

import (
	"encoding/binary"
	"errors"
	"math"
	"reflect"
	"strings"
	"testing"
)

// torchFile returns what torch.save writes for {"w": a 2×3 float tensor, "n": a long
// scalar}, with the memo used as Python uses it.
func torchFile() string {
	text := func(s string) string { return "X" + string(binary.LittleEndian.AppendUint32(nil, uint32(len(s)))) + s }
	storage := func(class, key string) string {
		return "(" + text("storage") + "ctorch\n" + class + "\n" + text(key) + text("cpu") + "K\x06NtQ"
	}
	floats := binary.LittleEndian.AppendUint64(nil, 6)
	for i := range 6 {
		floats = binary.LittleEndian.AppendUint32(floats, math.Float32bits(float32(i)/2))
	}
	return "\x80\x02\x8a\x0a" + string(torchMagic) + "." +
		"\x80\x02M\xe9\x03." +
		"\x80\x02}" + text("little_endian") + "\x88s." +
		"\x80\x02ccollections\nOrderedDict\nq\x00)R(" +
		text("w") + "ctorch._utils\n_rebuild_tensor_v2\nr\x00\x01\x00\x00(" + storage("FloatStorage", "1") +
		"K\x00K\x02K\x03\x86J\x03\x00\x00\x00K\x01\x86\x89h\x00)RtR" +
		text("n") + "j\x00\x01\x00\x00(" + storage("LongStorage", "2") + "K\x00))\x89h\x00)RtR" +
		"u}b." +
		"\x80\x02](" + text("2") + text("1") + "e." +
		"\x01\x00\x00\x00\x00\x00\x00\x00" + "12345678" + string(floats)
}

func TestReadStateDict(t *testing.T) {
	got, err := readStateDict([]byte(torchFile()))
	want := map[string]torchTensor{"w": {[]int64{2, 3}, []float32{0, .5, 1, 1.5, 2, 2.5}}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

func TestReadStateDictRefuses(t *testing.T) {
	file := torchFile()
	for _, c := range []struct{ old, new, want string }{
		{"collections\nOrderedDict", "os\nsystem", `the global "os system" is not allowed`},
		{"q\x00)R", "q\x00)\x81", "opcode 0x81 is not allowed"},
		{"q\x00)R", "q\x00N\x85R", "with 1 arguments is not allowed"},
		{"\x80\x02M", "\x80\x04M", "protocol 4"},
		{"h\x00", "h\x07", "memo 7 is not defined"},
		{"\x88s", "\x89s", "little-endian"},
		{"\x6c\xfc", "\x6c\xfd", "header"},
		{"J\x03\x00\x00\x00K\x01", "K\x01K\x02", `"w" is not a contiguous tensor`},
		{"K\x00K\x02K\x03", "K\x01K\x02K\x03", `"w" is not a contiguous tensor`},
		{"K\x02K\x03", "K\x04K\x03", "6 values for the dimensions [4 3]"},
		{"1e.", "3e.", `no tensor uses the storage "3"`},
		{"\x06\x00\x00\x00\x00\x00\x00\x00", "\x06\x00\x00\x00\x00\x00\x00\x40", "truncated"},
	} {
		_, err := readStateDict([]byte(strings.Replace(file, c.old, c.new, 1)))
		if !errors.Is(err, errPickle) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q for %q: got %v, want %s", c.new, c.old, err, c.want)
		}
	}
	for n := range len(file) {
		if _, err := readStateDict([]byte(file[:n])); !errors.Is(err, errPickle) {
			t.Errorf("the first %d bytes: %v", n, err)
		}
	}
}

func TestConvertMiniFASNetRefusesOtherWeights(t *testing.T) {
	_, err := convertMiniFASNet([]byte(torchFile()), "test")
	if !errors.Is(err, errWeights) || !strings.Contains(err.Error(), "conv1.conv.weight") {
		t.Errorf("got %v, want the name of the first missing tensor", err)
	}
}

func FuzzReadStateDict(f *testing.F) {
	f.Add([]byte(torchFile()))
	f.Fuzz(func(t *testing.T, b []byte) {
		tensors, err := readStateDict(b)
		if err != nil && !errors.Is(err, errPickle) {
			t.Fatal(err)
		}
		for name, tensor := range tensors {
			count := int64(1)
			for _, d := range tensor.dims {
				count *= d
			}
			if count != int64(len(tensor.values)) || 4*len(tensor.values) > len(b) {
				t.Errorf("%q has %d values for %v, from %d bytes", name, len(tensor.values), tensor.dims, len(b))
			}
		}
	})
}
