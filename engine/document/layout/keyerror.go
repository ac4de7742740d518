package layout

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	"go.yaml.in/yaml/v4"
)

// KeyError is a mistake at one key of a layout. A caller that embeds layouts in a larger file finds the line by Key.
type KeyError struct {
	Key  string // such as fields.name.captions
	Text string // names the key too
}

func (e *KeyError) Error() string { return e.Text }

func keyErrorf(key, format string, args ...any) error {
	return &KeyError{key, key + ": " + fmt.Sprintf(format, args...)}
}

// Keys returns the top-level keys of a layout in the order in which people write them.
func Keys() []string { return keysOf(reflect.TypeFor[file]()) }

func keysOf(t reflect.Type) (keys []string) {
	for f := range t.Fields() {
		keys = append(keys, f.Tag.Get("yaml"))
	}
	return keys
}

// explainDecodeError restates the decoder's error, which speaks of Go types, in terms of the file.
func explainDecodeError(data []byte, err error) error {
	var doc yaml.Node
	if yaml.Unmarshal(data, &doc) == nil && len(doc.Content) == 1 {
		if wrong := checkShape(doc.Content[0], reflect.TypeFor[file](), ""); wrong != nil {
			return wrong
		}
	}
	return errors.New(strings.NewReplacer(" in type layout.file", "", " in type layout.rule", "", "layout.", "a ").Replace(err.Error()))
}

// checkShape returns the first unknown key or value of the wrong kind under n, which is to be decoded into t.
func checkShape(n *yaml.Node, t reflect.Type, key string) error {
	mustBe := func(what string) error {
		return fmt.Errorf("line %d: %w", n.Line, &KeyError{key, cmp.Or(key, "a layout") + " must be " + what})
	}
	switch kind := t.Kind(); {
	case n.Kind == yaml.AliasNode || n.Tag == "!!null":
	case kind == reflect.Bool && n.Tag != "!!bool":
		return mustBe("true or false")
	case kind == reflect.String && n.Kind != yaml.ScalarNode:
		return mustBe("a single value; put it in quotes if it has brackets")
	case kind == reflect.Slice && n.Kind != yaml.SequenceNode:
		return mustBe("a list, as in [one, two]")
	case kind == reflect.Slice && slices.ContainsFunc(n.Content, func(one *yaml.Node) bool { return len(one.Content) > 0 }):
		return mustBe("a list of phrases; put a phrase in quotes if it has a colon or brackets")
	case kind == reflect.Struct || kind == reflect.Map:
		if n.Kind != yaml.MappingNode {
			return mustBe("written as 'key: value'")
		}
		return checkMembers(n, t, key)
	}
	return nil
}

func checkMembers(n *yaml.Node, t reflect.Type, parent string) error {
	for pair := range slices.Chunk(n.Content, 2) {
		name := fmt.Sprintf("%.64s", pair[0].Value)
		key := strings.TrimPrefix(parent+"."+name, ".")
		var member reflect.Type
		if t.Kind() == reflect.Map {
			member = t.Elem()
		} else if i := slices.Index(keysOf(t), name); i >= 0 {
			member = t.Field(i).Type
		} else {
			text := strings.TrimPrefix(fmt.Sprintf("%s: unknown key %q; %s", parent, name, suggestKey(name, keysOf(t))), ": ")
			return fmt.Errorf("line %d: %w", pair[0].Line, &KeyError{key, text})
		}
		if err := checkShape(pair[1], member, key); err != nil {
			return err
		}
	}
	return nil
}

func suggestKey(wrong string, known []string) string {
	const maxTypos = 2
	distance := func(key string) int { return levenshtein.ComputeDistance(wrong, key) }
	if best := slices.MinFunc(known, func(a, b string) int { return distance(a) - distance(b) }); distance(best) <= maxTypos {
		return fmt.Sprintf("did you mean %q?", best)
	}
	return "the keys are " + strings.Join(known, ", ")
}
