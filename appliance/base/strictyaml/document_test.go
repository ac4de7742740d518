package strictyaml_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/strictyaml"
)

type paper struct {
	Name  string  `json:"name"`
	Rate  float64 `json:"rate"`
	Count int     `json:"count"`
	On    bool    `json:"on"`
	List  []struct {
		ID string `json:"id"`
		inner
	} `json:"list"`
	Any map[string]any `json:"any"`
}

type inner struct {
	Land string `json:"land"`
}

// YAML and JSON parse alike, with no implicit type conversion.
func TestRead(t *testing.T) {
	var a, b paper
	one := strictyaml.Read([]byte("name: 3 # a text all the same\nrate: 1e-3\non: true\nlist:\n- {id: x, land: NO}\nany: {a: 0.5, b: failed}\n"), &a)
	two := strictyaml.Read([]byte("\ufeff"+`{"any": {"b": "failed", "a": 0.5}, "list": [{"id": "x", "land": "NO"}], "on": true, "rate": 0.001, "name": "3"}`),
		&b)
	require.NoError(t, one.Err())
	require.NoError(t, two.Err())
	assert.Equal(t, string(two.JSON), string(one.JSON), "one.JSON")
	assert.Equal(t, fmt.Sprint(b), fmt.Sprint(a), "paper")
	assert.Equal(t, "3", a.Name, "Name")
	assert.Equal(t, 1e-3, a.Rate, "Rate")
	assert.True(t, a.On, "On")
	assert.Equal(t, "NO", a.List[0].Land, "List[0].Land")
	assert.Equal(t, 0.5, a.Any["a"], "Any[a]")
	assert.Equal(t, "failed", a.Any["b"], "Any[b]")
}

func TestMistakes(t *testing.T) {
	bomb := "a: &a [x,x]\n"
	for i := range 30 {
		bomb += fmt.Sprintf("b%d: &b%d [*a,*a]\n", i, i)
	}
	for name, c := range map[string]struct{ text, says string }{
		"empty":           {"", "empty"},
		"a comment":       {"# nothing", "empty"},
		"not UTF-8":       {"# a comment\nname: \xff", "line 2, column 7: the document is not UTF-8: save it"},
		"no form":         {"name: [", "neither YAML nor JSON"},
		"two documents":   {"name: a\n---\nname: b", "second document"},
		"a list":          {"- a", "must have members"},
		"an unknown word": {"names: a", `line 1, column 1: unknown member "names"; did you mean "name"?`},
		"twice":           {"name: a\nname: b", "duplicate key"},
		"nothing":         {"name:\n", "name has no value"},
		"no number":       {"rate: high", "rate must be a number"},
		"no whole number": {"count: 1.5", "whole number"},
		"no truth":        {"on: yes", "true or false"},
		"endless":         {"rate: .inf", "rate must be a number"},
		"beyond":          {"count: 1e300", "count"},
		"a list for one":  {"name: [a]", "single value"},
		"one for a list":  {"list: a", "must be a list"},
		"a bomb":          {bomb, "line 1"},
		"an anchor":       {"name: &x a", "anchors"},
		"a merge":         {"<<: {name: a}", "unknown member"},
	} {
		var p paper
		err := strictyaml.Read([]byte(c.text), &p).Err()
		var all strictyaml.Mistakes
		require.ErrorAs(t, err, &all, name)
		assert.ErrorContains(t, err, c.says, name)
		assert.LessOrEqual(t, len(all), 100, "%s: length of Mistakes", name)
	}
	var p paper
	err := strictyaml.Read([]byte("rate: x\ncount: y\nlist:\n- idd: x\n  land: [a]\n"), &p).Err()
	var all strictyaml.Mistakes
	errors.As(err, &all)
	require.Len(t, all, 4, "Mistakes")
	assert.Equal(t, 5, all[3].Line, "Mistakes[3].Line")
	assert.Equal(t, 9, all[3].Column, "Mistakes[3].Column")
}

func TestDiff(t *testing.T) {
	all, err := strictyaml.Diff([]byte(`{"a":1,"r":[{"id":"x","w":"1"},{"id":"y","w":"2"}],"l":["p","q"]}`),
		[]byte(`{"r":[{"id":"y","w":"2"},{"id":"x","w":"3"},{"id":"z","w":"4","v":"5"}],"l":["p"],"t":{"u":0.1}}`))
	got := fmt.Sprint(all)
	require.NoError(t, err, "%s", got)
	assert.Equal(t, "[{a 1 } {l p, q p} {r.x.w 1 3} {r.z  v: 5; w: 4} {t.u  0.1}]", got, "Diff")
}

func FuzzRead(f *testing.F) {
	for _, s := range []string{"name: a", `{"list":[{"id":"x"}]}`, "a: &a\n b: *a", "? [a]\n: b", "any: {1: 2}", "- - -", "name: !!binary aGk=", "rate: 0x10"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		var p paper
		if d := strictyaml.Read([]byte(s), &p); d.Err() == nil && len(d.JSON) == 0 {
			t.Fatal("neither a document nor a mistake")
		}
	})
}
