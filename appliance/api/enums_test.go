package api_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

var releasedDescription = flag.String("released", "", "write down the response enums of this description, as those of its API version")

type node = map[string]any

func readDescription(t *testing.T, path string) (d node) {
	text, err := os.ReadFile(path)
	if err == nil {
		err = yaml.Unmarshal(text, &d)
	}
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func lookUp(d any, ref string) any {
	for name := range strings.SplitSeq(strings.TrimPrefix(ref, "#/"), "/") {
		d = d.(node)[name]
	}
	return d
}

// responseEnums returns the schemas with an enum that a response or a webhook can contain, by their place.
func responseEnums(d node) map[string]node {
	found, seen := map[string]node{}, map[string]bool{}
	var walk func(at string, v any, sent bool)
	walk = func(at string, v any, sent bool) {
		if list, ok := v.([]any); ok {
			for _, one := range list {
				walk(at, one, sent)
			}
		}
		n, _ := v.(node)
		if ref, ok := n["$ref"].(string); ok && sent && !seen[ref] {
			seen[ref] = true
			walk(ref, lookUp(d, ref), true)
		}
		if _, ok := n["enum"].([]any); ok && sent {
			found[at] = n
		}
		for name, child := range n {
			walk(at+"/"+name, child, sent || name == "responses" || name == "callbacks")
		}
	}
	walk("#/paths", d["paths"], false)
	return found
}

// A client that was generated from a released description fails on a value that it does not know. So a response enum
// gains a value only with a later API version, which x-since names: x-since: {value: 4}. The handler must then hide
// the value from earlier versions.
func TestResponseEnumsDoNotGrow(t *testing.T) {
	if *releasedDescription != "" {
		d, lines := readDescription(t, *releasedDescription), []string{}
		for at, n := range responseEnums(d) {
			for _, value := range n["enum"].([]any) {
				lines = append(lines, fmt.Sprintln(at, value))
			}
		}
		slices.Sort(lines)
		name := fmt.Sprint("testdata/enums.", lookUp(d, "components/schemas/ApiVersion/default"))
		if err := os.WriteFile(name, []byte(strings.Join(lines, "")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	now := responseEnums(readDescription(t, "openapi.yaml"))
	files, _ := filepath.Glob("testdata/enums.*")
	if len(files) == 0 {
		t.Fatal("no release's enums are written down")
	}
	for _, file := range files {
		version, _ := strconv.Atoi(filepath.Ext(file)[1:])
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		then := map[string][]string{}
		for line := range strings.Lines(string(text)) {
			at, value, _ := strings.Cut(strings.TrimSpace(line), " ")
			then[at] = append(then[at], value)
		}
		for _, at := range slices.Sorted(maps.Keys(then)) {
			values, _ := now[at]["enum"].([]any)
			if values == nil {
				t.Errorf("the enum %s is gone or has moved, so it is no longer checked", at)
			}
			later, _ := now[at]["x-since"].(node)
			for _, value := range values {
				if since, _ := later[fmt.Sprint(value)].(int); !slices.Contains(then[at], fmt.Sprint(value)) && since <= version {
					t.Errorf("%s has gained %v, which breaks clients of version %d: give it a later version with x-since", at, value, version)
				}
			}
		}
	}
}

// Java's and Python's generators read YAML 1.1, in which these words are booleans unless they are quoted.
func TestDescriptionHasNoBooleanOfOldYAML(t *testing.T) {
	text, err := os.ReadFile("openapi.yaml")
	require.NoError(t, err)
	var root yaml.Node
	require.NoError(t, yaml.Unmarshal(text, &root))
	for left := root.Content; len(left) > 0; left = append(left[1:], left[0].Content...) {
		if n := left[0]; n.Style == 0 && slices.Contains([]string{"on", "off", "yes", "no"}, strings.ToLower(n.Value)) {
			t.Errorf("line %d: want %s in quotes", n.Line, n.Value)
		}
	}
}
