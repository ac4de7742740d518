// Package summary turns figures.txt into the summaries and plots with which the pages on accuracy and performance
// open. It must never show a number that is not in that file, nor leave out a goal that the file calls missed.
package summary

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"text/template"
)

//go:embed *.tmpl
var templates embed.FS

// heading starts the generated section of a page, which ends before the next heading of its level.
const heading = "\n## Summary\n"

// Write rewrites the summaries and plots in dir, from the figures.txt there. It skips a page that dir does not have.
func Write(dir string) error {
	files, err := render(dir)
	if err != nil {
		return err
	}
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
			return err
		}
	}
	return nil
}

// render returns the new text of the pages and plots, by their names in dir.
func render(dir string) (map[string]string, error) {
	data, err := os.ReadFile(filepath.Join(dir, "figures.txt"))
	if err != nil {
		return nil, err
	}
	all, err := parseFigures(string(data))
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	plot := func(name string) string {
		c, file := charts()[name], "plots/"+name+".svg"
		files[file] = c.svg(all)
		return fmt.Sprintf("![%s](%s)", c.describe(all), file)
	}
	t, err := template.New("").Funcs(template.FuncMap{"figure": all.text, "missed": all.missedGoals, "plot": plot}).ParseFS(templates, "*.tmpl")
	if err != nil {
		return nil, err
	}
	for _, name := range []string{"accuracy.md", "performance.md"} {
		old, err := os.ReadFile(filepath.Join(dir, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, err
		}
		before, rest, _ := strings.Cut(string(old), heading)
		_, after, found := strings.Cut(rest, "\n## ")
		if !found {
			return nil, fmt.Errorf("%s needs the heading %q, and another section after it", name, strings.TrimSpace(heading))
		}
		var section strings.Builder
		if err := t.ExecuteTemplate(&section, name+".tmpl", nil); err != nil {
			return nil, err
		}
		files[name] = before + heading + "\n" + section.String() + "\n## " + after
	}
	return files, nil
}
