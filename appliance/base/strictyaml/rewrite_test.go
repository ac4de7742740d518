package strictyaml_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/strictyaml"
)

func TestAssign(t *testing.T) {
	const text = "# agreed in March\nformat: 1\na:\n  b: 1 # the limit\n  c: \"007\"\nd: {e: true}\n"
	got, err := strictyaml.Assign([]byte(text), []strictyaml.Assignment{{Path: "a/b", Value: 2}, {Path: "d/e"}, {Path: "f/g", Value: []string{"1", "x: y"}}})
	if want := "# agreed in March\nformat: 1\na:\n  b: 2 # the limit\n  c: '007'\nf:\n  g: ['1', 'x: y']\n"; err != nil || string(got) != want {
		t.Errorf("%v, with\n%s", err, got)
	}
	if got, err := strictyaml.Assign([]byte(text), []strictyaml.Assignment{{Path: "a/b", Value: 1}, {Path: "x/y"}}); err != nil || string(got) != text {
		t.Errorf("without a new value: %v, with\n%s", err, got)
	}
}

func TestReadable(t *testing.T) {
	long := strings.TrimSpace(strings.Repeat("word ", 40))
	got := string(strictyaml.Readable([]byte(`{"rules": [{"id": "a", "text": "` + long + `"}, {"id": "b"}]}`)))
	assert.Regexp(t, `^rules:\n  - id: a\n    text: word `, got)
	assert.Regexp(t, `word\n\n  - id: b\n$`, got)
	assert.NotContains(t, got, long)
	if own := "rules: [{id: a},   {id: b}] # mine\n"; string(strictyaml.Readable([]byte(own))) != own {
		t.Error("a document with short lines was rewritten")
	}
}

// Laying a document out never changes what it says.
func FuzzReadable(f *testing.F) {
	for _, seed := range []string{`{"a": [{"b": "!x && \"y\"", "c": "1"}, {"b": "l\n  - m: n"}]}`, "a: &x 1\nb: *x", "a: |\n  - b: c\n  - d: e", "[", ""} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		text = append([]byte("#"+strings.Repeat("-", 200)+"\n"), text...)
		before, after := strictyaml.Read(text, &map[string]any{}), strictyaml.Read(strictyaml.Readable(text), &map[string]any{})
		if !bytes.Equal(before.JSON, after.JSON) {
			t.Errorf("%s became %s", before.JSON, after.JSON)
		}
	})
}
