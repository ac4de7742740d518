package strictyaml

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/agnivade/levenshtein"
	"go.yaml.in/yaml/v4"
)

// targetType returns the type that a document is parsed into.
func targetType(into any) reflect.Type { return reflect.TypeOf(into).Elem() }

// convertValue converts a node to a JSON value of type t and records its position.
func (d *Document) convertValue(n *yaml.Node, t reflect.Type, path string) any {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() == reflect.Interface { // any type is allowed
		switch n.Kind {
		case yaml.MappingNode:
			t = reflect.TypeFor[map[string]any]()
		case yaml.SequenceNode:
			t = reflect.TypeFor[[]any]()
		}
	}
	path = strings.TrimPrefix(path, "/")
	d.nodes[path] = n
	switch {
	case n.Kind == yaml.AliasNode || n.Anchor != "":
		d.addTypeError(n, parentPath(path), "anchors (&) and aliases (*) are not possible here: write the value out")
	case t.Kind() == reflect.Struct || t.Kind() == reflect.Map:
		if n.Kind == yaml.MappingNode {
			return d.convertObject(n, t, path)
		}
		d.addTypeError(n, parentPath(path), "%smust have members, as 'name: value'", fieldLabel(path))
	case t.Kind() == reflect.Slice:
		if n.Kind == yaml.SequenceNode {
			all := make([]any, len(n.Content))
			for i, one := range n.Content {
				all[i] = d.convertValue(one, t.Elem(), path+"/"+strconv.Itoa(i))
			}
			return all
		}
		d.addTypeError(n, parentPath(path), "%smust be a list", fieldLabel(path))
	case n.Kind != yaml.ScalarNode:
		d.addTypeError(n, parentPath(path), "%smust be a single value", fieldLabel(path))
	case n.Tag == "!!null":
		d.addTypeError(n, parentPath(path), "%shas no value: give it one, or remove the line", fieldLabel(path))
	default:
		return d.convertScalar(n, t, path)
	}
	return nil
}

// addTypeError records a structural mistake, and suppresses follow-up mistakes about what the object lacks as
// a result.
func (d *Document) addTypeError(at *yaml.Node, object, format string, args ...any) {
	d.incomplete[object], d.misread[at] = true, true
	d.addMistakeAtNode(at, format, args...)
}

// parentPath returns the path of the enclosing object or list.
func parentPath(path string) string { return path[:max(0, strings.LastIndexByte(path, '/'))] }

// fieldLabel returns the name of the field at path, as a prefix for messages.
func fieldLabel(path string) string {
	if path == "" {
		return "the document "
	}
	parts := strings.Split(path, "/")
	for i := len(parts) - 1; i >= 0; i-- {
		if _, err := strconv.Atoi(parts[i]); err != nil {
			return parts[i] + " "
		}
	}
	return "an entry "
}

func (d *Document) convertScalar(n *yaml.Node, t reflect.Type, path string) any {
	switch t.Kind() {
	case reflect.String:
		return n.Value
	case reflect.Bool:
		if n.Tag == "!!bool" {
			return n.Value == "true" || n.Value == "True" || n.Value == "TRUE"
		}
		d.addTypeError(n, parentPath(path), "%smust be true or false, not %.40q", fieldLabel(path), n.Value)
	case reflect.Interface:
		if n.Tag == "!!bool" {
			return n.Value == "true" || n.Value == "True" || n.Value == "TRUE"
		}
		if v, err := strconv.ParseFloat(n.Value, 64); err == nil && (n.Tag == "!!int" || n.Tag == "!!float") && !math.IsInf(v, 0) && !math.IsNaN(v) {
			return v
		}
		return n.Value
	default:
		v, err := strconv.ParseFloat(n.Value, 64)
		if err != nil || n.Tag != "!!int" && n.Tag != "!!float" || math.IsInf(v, 0) || math.IsNaN(v) {
			d.addTypeError(n, parentPath(path), "%smust be a number, not %.40q", fieldLabel(path), n.Value)
			return nil
		}
		if t.Kind() != reflect.Float64 && v != math.Trunc(v) {
			d.addTypeError(n, parentPath(path), "%smust be a whole number, not %s", fieldLabel(path), n.Value)
			return nil
		}
		return v
	}
	return nil
}

func (d *Document) convertObject(n *yaml.Node, t reflect.Type, path string) any {
	known := map[string]reflect.Type{}
	if t.Kind() == reflect.Struct {
		collectFields(t, known)
	}
	all := map[string]any{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, of := n.Content[i], n.Content[i+1]
		member, found := known[key.Value]
		if t.Kind() == reflect.Map {
			member, found = t.Elem(), true
		}
		_, twice := all[key.Value]
		switch {
		case key.Kind != yaml.ScalarNode:
			d.addTypeError(key, path, "a key must be a single word, not a list or mapping")
		case !found:
			d.addTypeError(key, path, "unknown member %.40q%s", key.Value, DidYouMean(key.Value, slices.Sorted(maps.Keys(known))))
		case twice:
			d.addTypeError(key, path, "duplicate key %.40s", key.Value)
		default:
			all[key.Value] = d.convertValue(of, member, path+"/"+key.Value)
		}
	}
	return all
}

// collectFields adds a struct's fields to all by JSON name, including those of embedded structs.
func collectFields(t reflect.Type, all map[string]reflect.Type) {
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case f.Anonymous && name == "":
			collectFields(f.Type, all)
		case name != "" && name != "-":
			all[name] = f.Type
		}
	}
}

// DidYouMean returns a suggestion of the known word closest to wrong, or "" if none is close.
func DidYouMean(wrong string, known []string) string {
	if len(known) == 0 || len(wrong) > 100 {
		return ""
	}
	best := slices.MinFunc(known, func(a, b string) int {
		return cmp.Compare(levenshtein.ComputeDistance(wrong, a), levenshtein.ComputeDistance(wrong, b))
	})
	if levenshtein.ComputeDistance(wrong, best) > max(len(wrong), len(best))/2 { // more than half differs
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", best)
}
