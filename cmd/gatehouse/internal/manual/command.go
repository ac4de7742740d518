// Package manual implements 'gatehouse manual', which prints, searches and writes out the manual in the program.
package manual

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"gatehouse/appliance/base/manual"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// Command returns the command 'gatehouse manual'.
func Command() cli.Command {
	return cli.Command{
		Name: "manual", Args: "[PAGE[#SECTION]]", Plain: true, Summary: "read or search the manual, or write it to a folder",
		Manual: `
Prints a page of the manual, or one of its sections. Without an argument it lists the
pages. PAGE is a path as messages and alerts give it, such as docs/runbook.md, or its end,
such as runbook or operations/backup. Links are printed as such paths. The manual is part
of the program, so the command needs neither a node nor a network.

Every node also serves the manual at /manual/, without a credential. --out writes the same
site into DIR/manual, and the Markdown into DIR/docs. It replaces existing files.

Examples:
  gatehouse manual runbook#no-majority
  gatehouse manual docs/operations/backup.md | less
  gatehouse manual --search disk full
  gatehouse manual --out gatehouse-manual`,
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			out := fs.String("out", "", "write the manual, as HTML and as Markdown, into `DIR`")
			search := fs.Bool("search", false, "list the sections that contain all the words given as arguments")
			return func(_ context.Context, c *cli.Call, args []string) error { return run(c, args, *out, *search) }
		},
	}
}

func run(c *cli.Call, args []string, out string, search bool) error {
	if c.Build.Manual == nil {
		return errors.New("this program was built without its manual: build it with 'make'")
	}
	b, err := openBook(c.Build.Manual)
	if err != nil {
		return fmt.Errorf("cannot read the manual in this program: %w", err)
	}
	switch words := strings.Fields(strings.ToLower(strings.Join(args, " "))); {
	case out != "" && (search || len(args) > 0):
		return fmt.Errorf("%w: --out writes the whole manual, and takes neither a page nor --search", cli.ErrUsage)
	case out != "":
		if err := writeAll(c.Build.Manual, out); err != nil {
			return fmt.Errorf("cannot write the manual: %w", err)
		}
		index := &written{Index: filepath.Join(out, manual.SiteDir, "index.html")}
		cli.Show(c, index, func(w *written) string { return "Wrote the manual. Open " + w.Index + " in a browser.\n" })
	case search && len(words) == 0:
		return fmt.Errorf("%w: --search needs at least one word", cli.ErrUsage)
	case search:
		cli.Show(c, b.search(words), func(l *listing) string {
			if len(l.Entries) == 0 {
				return "No section contains all of these words.\n"
			}
			return l.describe()
		})
	case len(args) == 0:
		cli.Show(c, b.list(), (*listing).describe)
	default:
		if err := cli.CheckArgs(args, "PAGE"); err != nil {
			return err
		}
		e, err := b.read(args[0])
		if err != nil {
			return err
		}
		cli.Show(c, e, func(e *excerpt) string { return e.Text })
	}
	return nil
}

// written is the result of --out.
type written struct {
	Index string `json:"index"`
}

// writeAll copies the site and its sources into dir. Unlike os.CopyFS, it replaces the files of an earlier run.
func writeAll(built fs.FS, dir string) error {
	return fs.WalkDir(built, ".", func(name string, d fs.DirEntry, err error) error {
		to := filepath.Join(dir, name)
		switch {
		case err != nil || name == manual.ContentsFile:
			return err
		case d.IsDir():
			return os.MkdirAll(to, 0o755)
		}
		content, err := fs.ReadFile(built, name)
		if err != nil {
			return err
		}
		return os.WriteFile(to, content, 0o644)
	})
}
