package host

import (
	"bytes"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/agnivade/levenshtein"
	"go.yaml.in/yaml/v4"

	"gatehouse/cmd/gatehouse/internal/cli"
)

// The keys of a node's configuration file are the flags of 'gatehouse run'. A flag added there becomes a key,
// and appears in the example file with its help text.

// maxConfig is the size limit of a configuration file: ten times the size of the example.
const maxConfig = 64 << 10

// validatedFlag is a flag whose values are checked as they are set. If it may be repeated, it is a list in
// the configuration file.
type validatedFlag struct {
	given []string
	many  bool
	check func(string) error
}

func (c *validatedFlag) String() string { return strings.Join(c.given, ", ") }

func (c *validatedFlag) Set(s string) error {
	if err := c.check(s); err != nil {
		return err
	}
	c.given = append(c.given, s)
	return nil
}

// flagValues returns a flag's values, or nil if it has only an empty default.
func flagValues(f *flag.Flag) []string {
	if c, ok := f.Value.(*validatedFlag); ok {
		return c.given
	}
	if s := f.Value.String(); s != "" {
		return []string{s}
	}
	return nil
}

func isList(f *flag.Flag) bool {
	c, ok := f.Value.(*validatedFlag)
	return ok && c.many
}

// isPath reports whether a flag takes a path, judging by the placeholder in its help text. The service runs
// in "/", so a relative path would not resolve as its author expects.
func isPath(f *flag.Flag) bool {
	kind, _ := flag.UnquoteUsage(f)
	return slices.Contains([]string{"DIR", "FILE", "PATH", "DIR|FILE"}, kind)
}

// nodeSettings returns the flags of 'gatehouse run' that are configuration keys, by name.
func nodeSettings(fs *flag.FlagSet) map[string]*flag.Flag {
	all := map[string]*flag.Flag{}
	fs.VisitAll(func(f *flag.Flag) {
		if f.Name != "json" && f.Name != "jsonl" && f.Name != "config" { // these configure the command, not the node
			all[f.Name] = f
		}
	})
	return all
}

// mistake is one error in a configuration file. A missing setting has no line.
type mistake struct {
	Line   int    `json:"line,omitempty"`
	Column int    `json:"column,omitempty"`
	Key    string `json:"key,omitempty"`
	Detail string `json:"detail"`
	// suspect marks a value that can be used, but is probably not what its author meant.
	suspect bool
}

// ConfigError lists all mistakes in a configuration file.
type ConfigError struct {
	file     string
	mistakes []mistake
}

func (e *ConfigError) lines() (all []string) {
	for _, m := range e.mistakes {
		at := e.file
		if m.Line > 0 {
			at = fmt.Sprintf("%s:%d:%d", e.file, m.Line, m.Column)
		}
		all = append(all, cli.OneLine(at+": "+m.Detail))
	}
	return all
}

func (e *ConfigError) Error() string { return strings.Join(e.lines(), "; ") }

func (e *ConfigError) add(at *yaml.Node, key, format string, a ...any) {
	m := mistake{Key: key, Detail: fmt.Sprintf(format, a...)}
	if at != nil {
		m.Line, m.Column = at.Line, at.Column
	}
	e.mistakes = append(e.mistakes, m)
}

// addSuspect adds a value that can be used, but is probably not what its author meant.
func (e *ConfigError) addSuspect(at *yaml.Node, key, why string) {
	e.add(at, key, "%s: %s", key, why)
	e.mistakes[len(e.mistakes)-1].suspect = true
}

// sortedOrNil sorts the mistakes by position and returns e, or nil if there are none.
func (e *ConfigError) sortedOrNil() error {
	if len(e.mistakes) == 0 {
		return nil
	}
	slices.SortStableFunc(e.mistakes, func(a, b mistake) int {
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
	})
	return e
}

// FailConfig prints every mistake on a line of its own.
func FailConfig(c *cli.Call, e *ConfigError) int {
	for _, l := range e.lines() {
		fmt.Fprintf(c.Err, "gatehouse: %s\n", l)
	}
	if c.JSON || c.JSONL {
		c.Print(map[string]any{"error": struct {
			cli.Problem
			Mistakes []mistake `json:"mistakes"`
		}{cli.Problem{Title: "wrong configuration", Detail: e.Error(), File: e.file, Exit: cli.ExitUsage}, e.mistakes}})
	}
	return cli.ExitUsage
}

// readSettings sets the flags from a configuration file, except those set on the command line. It returns
// each key's position, or nil if the file cannot be parsed.
func readSettings(file string, fs *flag.FlagSet) (map[string]*yaml.Node, *ConfigError) {
	bad := &ConfigError{file: file}
	b, err := cli.ReadText(file, maxConfig)
	if err != nil {
		bad.add(nil, "", "%v", errors.Unwrap(err))
		return nil, bad
	}
	lines := strings.Split(string(b), "\n")
	keys := parseTopLevel(b, lines, bad)
	if len(bad.mistakes) > 0 {
		return nil, bad
	}
	known := nodeSettings(fs)
	set := map[string]bool{}
	fs.Visit(func(f *flag.Flag) { set[f.Name] = true })
	where := map[string]*yaml.Node{}
	for i := 0; i+1 < len(keys); i += 2 {
		key, value := keys[i], keys[i+1]
		f := known[key.Value]
		switch {
		case key.Kind != yaml.ScalarNode:
			bad.add(key, "", "a key must be a word, as in 'gatehouse config example'")
		case f == nil:
			bad.add(key, key.Value, "unknown key %q%s", key.Value, suggestKey(key.Value, slices.Sorted(maps.Keys(known))))
		case where[key.Value] != nil:
			bad.add(key, key.Value, "%s is already set in line %d", key.Value, where[key.Value].Line)
		default:
			where[key.Value] = value
			for _, v := range settingValues(f, value, bad) {
				if set[f.Name] {
					continue
				}
				at, why := explainSuspectValue(f, v, lines)
				switch err := setFlag(fs, f, v.Value); {
				case err != nil && why != "": // why explains the error
					bad.add(at, f.Name, "%s: %s", f.Name, why)
				case err != nil:
					bad.add(v, f.Name, "%s: %v", f.Name, err)
				case why != "":
					bad.addSuspect(at, f.Name, why)
				}
			}
		}
	}
	return where, bad
}

// parseTopLevel returns the file's top-level keys and values, alternating.
func parseTopLevel(b []byte, lines []string, bad *ConfigError) []*yaml.Node {
	loader, err := yaml.NewLoader(bytes.NewReader(b))
	if err != nil {
		bad.add(nil, "", "%v", err)
		return nil
	}
	var doc, next yaml.Node
	err = loader.Load(&doc)
	if errors.Is(err, io.EOF) { // the file has only comments
		return nil
	}
	if err == nil {
		if err = loader.Load(&next); errors.Is(err, io.EOF) {
			err = nil
		} else if err == nil {
			bad.add(&next, "", "a second document begins here: remove the line '---'")
			return nil
		}
	}
	isMapping := err == nil && len(doc.Content) == 1 && doc.Content[0].Kind == yaml.MappingNode
	if !isMapping && explainSyntax(lines, bad) {
		return nil
	}
	if wrong := (*yaml.LoadError)(nil); errors.As(err, &wrong) {
		bad.add(&yaml.Node{Line: wrong.Mark.Line, Column: wrong.Mark.Column},
			"", "this is not YAML: %s; put a value with special characters in quotes", wrong.Message)
		return nil
	}
	if err != nil {
		bad.add(nil, "", "this is not YAML: %v", err)
		return nil
	}
	if !isMapping {
		bad.add(&doc, "", "write one 'key: value' on each line, as in 'gatehouse config example'")
		return nil
	}
	return doc.Content[0].Content
}

// settingValues returns a key's single value, or the items of its list.
func settingValues(f *flag.Flag, n *yaml.Node, bad *ConfigError) []*yaml.Node {
	all := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode && isList(f) {
		all = n.Content
	}
	for _, v := range all {
		switch {
		case v.Kind != yaml.ScalarNode:
			bad.add(v, f.Name, "%s needs a single value", f.Name)
			return nil
		case v.Value == "":
			bad.add(v, f.Name, "%s has no value: give it one, or remove the line", f.Name)
			return nil
		}
	}
	return all
}

func setFlag(fs *flag.FlagSet, f *flag.Flag, value string) error {
	if isPath(f) && !filepath.IsAbs(value) {
		return fmt.Errorf("%q must be an absolute path, such as /etc/gatehouse/%s", value, filepath.Base(value))
	}
	err := fs.Set(f.Name, value)
	getter, ok := f.Value.(flag.Getter)
	if err == nil || !ok {
		return err
	}
	switch getter.Get().(type) { // the flag package says only "parse error"
	case time.Duration:
		return fmt.Errorf("%q is not a time such as 4s or 500ms", value)
	case bool:
		return fmt.Errorf("%q is neither true nor false", value)
	case int, uint64:
		return fmt.Errorf("%q is not a whole number", value)
	}
	return err
}

// suggestKey returns a hint with the known key that is closest to an unknown one.
func suggestKey(wrong string, known []string) string {
	wrong = strings.ToLower(strings.TrimLeft(wrong, "-"))
	best := slices.MinFunc(known, func(a, b string) int {
		return cmp.Compare(levenshtein.ComputeDistance(wrong, a), levenshtein.ComputeDistance(wrong, b))
	})
	// If more than half of it differs, it is not a typo.
	if levenshtein.ComputeDistance(wrong, best) > len(wrong)/2 {
		return "; 'gatehouse config example' lists all keys"
	}
	return fmt.Sprintf("; did you mean %q?", best)
}
