// Package manual implements 'gatehouse manual', which prints, searches and writes out the manual in the program.
package manual

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"strings"

	"gatehouse/appliance/base/manual"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// Command returns the command 'gatehouse manual'.
func Command() cli.Command {
	var o manualOptions
	return cli.Command{
		Name: "manual", Args: "[PAGE[#SECTION]]", Plain: true, Summary: "read or search the manual, or write it to a folder",
		Manual: `
Prints a page of the manual, or one of its sections. Without an argument it lists the
pages. PAGE is a path as messages and alerts give it, such as docs/runbook.md, or its end,
such as runbook or operations/backup. A folder lists its pages, and SECTION may be a part of
a heading. Links are printed as such paths, and tables as one paragraph for each row. The
manual is part of the program, so the command needs neither a node nor a network.

Every node also serves the manual at /manual/, without a credential. --out writes the same
site into DIR/manual, and the Markdown into DIR/docs. It replaces the files of an earlier
run. If any other file is in the way, or one was edited, it writes nothing.

Examples:
  gatehouse manual runbook#no-majority
  gatehouse manual docs/operations/backup.md | less
  gatehouse manual --search disk full
  gatehouse manual --out gatehouse-manual`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.out, "out", "", "write the manual, as HTML and as Markdown, into `DIR`")
			fs.BoolVar(&o.search, "search", false, "list the sections that contain all the words given as arguments")
		},
		OwnArgs: true, Run: o.run,
	}
}

type manualOptions struct {
	out    string
	search bool
}

func (o *manualOptions) run(_ context.Context, c *cli.Call, args []string) error {
	if c.IsSet("out") && o.out == "" {
		return cli.Usagef("--out needs the name of a folder")
	}
	if c.Build.Manual == nil {
		return errors.New("this program was built without its manual: build it with 'make'")
	}
	b, err := openBook(c.Build.Manual)
	if err != nil {
		return fmt.Errorf("cannot read the manual in this program: %w", err)
	}
	ref := strings.Join(args, " ")
	switch words := strings.Fields(strings.ToLower(strings.ReplaceAll(ref, `"`, " "))); {
	case o.out != "" && (o.search || len(args) > 0):
		return cli.Usagef("--out writes the whole manual, and takes neither a page nor --search")
	case o.out != "":
		if err := writeAll(c.Build.Manual, o.out); err != nil {
			return fmt.Errorf("cannot write the manual: %w", err)
		}
		index := &written{Index: filepath.Join(o.out, manual.SiteDir, "index.html")}
		c.Showf(index, "Wrote the manual. Open %s in a browser.\n", index.Index)
	case o.search && len(words) == 0:
		return cli.Usagef("--search needs at least one word")
	case o.search:
		cli.Show(c, b.search(words), func(l *listing) string {
			if len(l.Entries) == 0 {
				return "No section contains all of these words.\n"
			}
			return l.describe()
		})
	default:
		if l := b.list(ref); len(l.Entries) > 0 {
			cli.Show(c, l, (*listing).describe)
			return nil
		}
		e, err := b.read(ref)
		if err != nil {
			return err
		}
		cli.Show(c, e, func(e *excerpt) string {
			if filepath.Ext(strings.Split(e.Path, "#")[0]) != ".md" {
				return e.Text
			}
			return layOut(e.Text, terminalWidth(c.Out.W))
		})
	}
	return nil
}

// written is the result of --out.
type written struct {
	Index string `json:"index"`
}
