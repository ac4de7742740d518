package main

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"

	"gatehouse/cmd/gatehouse/internal/app"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func writeCommands(p *page) error {
	p.text(`# Commands

Every command of ‹gatehouse›, with its arguments and flags. ‹gatehouse help COMMAND› explains each flag and gives examples, and
so do the man pages. The last column names the [common flags](#common-flags) that a command also takes.`)
	for title, commands := range app.Groups {
		p.text("## " + title)
		p.table("command", "purpose", "further flags", "also")
		for _, c := range commands {
			usage, also := strings.TrimSpace(c.Name+" "+c.Args), "models"
			if c.Online {
				also = "node"
			} else if c.Plain {
				also = ""
			}
			var flags []string
			common := c.FlagSet(&cli.Call{})
			named := strings.FieldsFunc(c.Args, func(r rune) bool { return strings.ContainsRune(" []()|", r) })
			c.AllFlags().VisitAll(func(f *flag.Flag) {
				if common.Lookup(f.Name) == nil && !slices.Contains(named, "--"+f.Name) {
					flags = append(flags, flagUsage(f))
				}
			})
			p.row(code(usage), plain(c.Summary), code(flags...), also)
		}
	}
	writeCommonFlags(p)
	p.text("## Exit codes")
	if err := writeExitCodes(p, "cmd/gatehouse/internal/cli/command.go", "Exit"); err != nil {
		return err
	}
	p.text("‹run› and ‹data check› also use the following codes. After 12 to 15, a restart does not help.")
	if err := writeExitCodes(p, "appliance/ops/exitcode/exitcode.go", ""); err != nil {
		return err
	}
	p.text("‹audit verify› and ‹audit witness› have [codes of their own](../spec/audit-bundle.md), from 10 on.")
	return nil
}

func writeCommonFlags(p *page) {
	p.text(`## Text files

A text file, or text on stdin, is UTF-8, or UTF-16 with a byte order mark, and may have any line ends. This holds for profiles, PEM,
rules, mappings and the configuration. A secret or a reference in UTF-16 needs no mark if it begins with two Latin characters.
A table may have [any encoding that you name](list-formats.md#encodings).

Rules and settings in UTF-8 are stored byte for byte, so the audit log has the file's hash. UTF-16 is converted first.

## Common flags

Every command takes ‹--json›, and then prints its result as one JSON document. Its fields are added, never renamed or removed.
A command that calls a node finds it in the [profile](configuration.md#command-line-profile).`)
	p.table("group", "flag", "meaning")
	add := func(group string, c cli.Command) {
		c.FlagSet(&cli.Call{}).VisitAll(func(f *flag.Flag) {
			if _, meaning := flag.UnquoteUsage(f); f.Name != "json" {
				p.row(group, code(flagUsage(f)), plain(meaning))
			}
		})
	}
	add("node", cli.Command{Online: true})
	add("models", cli.Command{})
}

func flagUsage(f *flag.Flag) string {
	value, _ := flag.UnquoteUsage(f)
	return strings.TrimSpace("--" + f.Name + " " + value)
}

// writeExitCodes lists the constants of a Go file whose names start with prefix, with their comments.
func writeExitCodes(p *page, file, prefix string) error {
	source, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.root, file), nil, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	p.table("code", "meaning")
	for n := range ast.Preorder(source) {
		c, ok := n.(*ast.ValueSpec)
		if !ok || !strings.HasPrefix(c.Names[0].Name, prefix) || len(c.Values) == 0 {
			continue
		}
		number, ok := c.Values[0].(*ast.BasicLit)
		if !ok || c.Comment == nil {
			return fmt.Errorf("%s: %s needs a number and a comment", file, c.Names[0])
		}
		p.row(number.Value, plain(strings.TrimSpace(c.Comment.Text())))
	}
	return nil
}
