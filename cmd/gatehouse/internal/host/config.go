package host

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/installer"
)

func ConfigCommands() []cli.Command {
	var o configOptions
	return []cli.Command{{
		Name: "config check", Args: "[FILE]", Plain: true, Summary: "check a node's configuration file",
		Manual: `
Checks that 'gatehouse run --config FILE' would start on this server, and prints the
mistakes, each with its line and column. FILE is /etc/gatehouse/gatehouse.yaml unless you
name another. The command changes nothing, binds no port, and works while the node runs.

First it checks the file's syntax. Ambiguous YAML values count as mistakes, for example
030 (an octal number), two names separated by a comma, an indented key, curly quotes or
${VARIABLE}.

Then it checks what the settings refer to: the data directory, the key file,
certificates and keys, addresses and ports, the model pack, the GPUs and the CUDA pack.
If you run the command as root, it checks them with the permissions of the node's user.
--syntax-only skips these checks. They are also skipped if FILE is in a system image that
was built with 'install --root'.

It does not run models on a GPU, connect to other servers, read the stored data
('gatehouse data check') or apply the sandbox of the systemd unit.

A warning means that the node will start, but that something will not work.

Exit codes: 0 the file is valid, possibly with warnings; 2 the file is invalid.

Example:
  gatehouse config check && systemctl restart gatehouse`,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.syntaxOnly, "syntax-only", false, "check only the syntax, for example of a file for another server")
		},
		Run: o.runCheck,
	}, {
		Name: "config show", Args: "[FILE]", Plain: true, Summary: "show a node's settings and where each comes from",
		Manual: `
Prints every setting of a node with its value, and whether it is set in the file or is
the default. FILE is /etc/gatehouse/gatehouse.yaml unless you name another.

Example:
  gatehouse config show --json`,
		Run: runConfigShow,
	}, {
		Name: "config example", Plain: true, Summary: "print a configuration file with every setting explained",
		Manual: `
Prints a configuration file in which every setting is explained and commented out.
'gatehouse install' writes the same file with your settings in it.

Example:
  gatehouse config example >gatehouse.yaml`,
		Run: runConfigExample,
	}}
}

type configOptions struct{ syntaxOnly bool }

func runConfigShow(_ context.Context, c *cli.Call, args []string) error {
	r, err := configFlagsForArgs(args)
	if err != nil {
		return err
	}
	where, err := r.loadSettings()
	if err != nil {
		return err
	}
	c.Warn(r.tolerated...)
	showSettings(c, nodeSettings(r.flags), where)
	return nil
}

func runConfigExample(_ context.Context, c *cli.Call, _ []string) error {
	text := exampleConfig(nodeSettings(newRunFlags().flags), nil)
	c.Showf(map[string]string{"config": text}, "%s", text)
	return nil
}

// newRunFlags returns a node's settings with their default values.
func newRunFlags() *runFlags {
	r := &runFlags{call: &cli.Call{}}
	run := RunCommand()
	r.define(run.FlagSet(r.call))
	return r
}

// configFlagsForArgs returns default settings that point at the file named in args, or at the service's file.
// It does not read the file.
func configFlagsForArgs(args []string) (*runFlags, error) {
	r := newRunFlags()
	r.file = installer.ConfigFile
	if len(args) == 1 {
		r.file = args[0]
	}
	if _, err := os.Stat(r.file); errors.Is(err, os.ErrNotExist) {
		return nil, cli.Usagef("%s does not exist; 'gatehouse install' creates the service's configuration, and 'gatehouse config example' prints one", r.file)
	}
	return r, nil
}

// settingOutput is a setting as 'config show' prints it.
type settingOutput struct {
	Values []string `json:"values"`
	From   string   `json:"from"` // file or default
	Line   int      `json:"line,omitempty"`
}

func showSettings(c *cli.Call, settings map[string]*flag.Flag, where map[string]*yaml.Node) {
	all := map[string]settingOutput{}
	for name, f := range settings {
		s := settingOutput{Values: append([]string{}, flagValues(f)...), From: "default"}
		if at := where[name]; at != nil {
			s.From, s.Line = "file", at.Line
		}
		all[name] = s
	}
	if c.JSON {
		c.Print(all)
		return
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		s := all[name]
		from := s.From
		if s.Line > 0 {
			from = fmt.Sprintf("line %d", s.Line)
		}
		value := strings.Join(s.Values, ", ")
		if value == "" {
			value = "-"
		}
		fmt.Fprintf(c.Out, "%-20s  %-9s  %s\n", name, from, cli.OneLine(value))
	}
}

// configSection is a section of the example configuration. Keys in no section come last.
type configSection struct {
	title string
	keys  []string
}

func configSections() []configSection {
	return []configSection{
		{"Where the node keeps its data. Anyone with both the data and the key file can read\neverything: move the key file to another medium.",
			[]string{"data", "seal-file", "group-access", "reserve"}},
		{"The HSM that unseals the node, after 'gatehouse seal add hsm'", []string{"hsm-library", "hsm-token", "hsm-slot", "hsm-pin-file"}},
		{"The API and the console for clients", []string{"listen", "console", "name", "certificate", "key"}},
		{"The capture page for customers' phones", []string{"capture", "capture-url", "capture-certificate", "capture-key", "capture-proxy"}},
		{"The other servers of the cluster", []string{"peer", "peer-listen", "node-name", "peers", "peers-secret"}},
		{"Where this server is", []string{"zone", "site", "country"}},
		{"Copies of the audit log for the bank's log collection", []string{"forward"}},
		{"What the node may connect to", []string{"webhook-allow", "webhook-ca", "provider-allow", "provider-proxy"}},
		{"Faces of people who were not approved", []string{"applicant-days", "applicant-documents"}},
		{"Fonts for PDF reports, beyond Latin, Greek, Cyrillic, Arabic and Hebrew", []string{"fonts-dir"}},
		{"Demonstrations", []string{cli.AcceptSpecimensFlag, "demo"}},
		{"The node's log", []string{"log-level", "log-format"}},
	}
}

// exampleConfig returns a configuration file with every setting. Those in values are active; the others are
// commented out, with their defaults.
func exampleConfig(settings map[string]*flag.Flag, values map[string][]string) string {
	var w strings.Builder
	w.WriteString(`# Configuration of this server's Gatehouse node. Each key is a flag of 'gatehouse run'.
# After a change:
#
#   gatehouse config check && systemctl restart gatehouse
#
# Everything else is set through the API and the console, for the whole cluster at once.
# No secret belongs in this file: it names the files that hold them.
`)
	rest := maps.Clone(settings)
	for _, c := range configSections() {
		fmt.Fprintf(&w, "\n## %s\n", strings.ReplaceAll(c.title, "\n", "\n## "))
		for _, key := range c.keys {
			if f := rest[key]; f != nil {
				writeSetting(&w, f, values[key])
			}
			delete(rest, key)
		}
	}
	w.WriteString("\n## More\n")
	for _, key := range slices.Sorted(maps.Keys(rest)) {
		writeSetting(&w, rest[key], values[key])
	}
	return w.String()
}

func writeSetting(w *strings.Builder, f *flag.Flag, values []string) {
	kind, usage := flag.UnquoteUsage(f)
	usage = strings.ReplaceAll(strings.Replace(usage, "; may be repeated", "", 1), "--", "")
	fmt.Fprintf(w, "\n# %s\n", strings.ToUpper(usage[:1])+usage[1:])
	comment := ""
	if len(values) == 0 {
		comment, values = "#", []string{f.DefValue}
		if f.DefValue == "" || f.DefValue == "0" || f.DefValue == "0s" { // no useful default: show a placeholder
			values = []string{kind}
		}
	}
	if !isList(f) {
		fmt.Fprintf(w, "%s%s: %s\n", comment, f.Name, yamlScalar(values[0]))
		return
	}
	fmt.Fprintf(w, "%s%s:\n", comment, f.Name)
	for _, v := range values {
		fmt.Fprintf(w, "%s  - %s\n", comment, yamlScalar(v))
	}
}

// yamlScalar formats s as a YAML scalar, quoted if necessary.
func yamlScalar(s string) string {
	b, err := yaml.Dump(&yaml.Node{Kind: yaml.ScalarNode, Value: s})
	if err != nil { // not expected for a string
		return fmt.Sprintf("%q", s)
	}
	return strings.TrimSpace(string(b))
}
