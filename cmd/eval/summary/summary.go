// Package summary turns figures.txt into the summary and plots with which the page of measurements opens, and the
// README's headline figures. It must never show a result that is not in that file. Goals are left to the output of
// cmd/eval, because they are the project's own.
package summary

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"text/template"
)

//go:embed *.tmpl
var templates embed.FS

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
	functions := template.FuncMap{"figure": all.text, "rounded": all.rounded, "plot": plot}
	t, err := template.New("").Funcs(functions).ParseFS(templates, "*.tmpl")
	if err != nil {
		return nil, err
	}
	for name, insert := range map[string]func(page, text string) (string, error){
		"measurements.md": replaceSummary, "../../README.md": replaceHeadlines,
	} {
		old, err := os.ReadFile(filepath.Join(dir, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, err
		}
		var text strings.Builder
		if err := t.ExecuteTemplate(&text, filepath.Base(name)+".tmpl", nil); err != nil {
			return nil, err
		}
		if files[name], err = insert(string(old), text.String()); err != nil {
			return nil, fmt.Errorf("%s: %w", filepath.Join(dir, name), err)
		}
	}
	return files, nil
}

// replaceSummary replaces the text of a page's section Summary.
func replaceSummary(page, text string) (string, error) {
	const heading = "\n## Summary\n"
	before, rest, _ := strings.Cut(page, heading)
	_, after, found := strings.Cut(rest, "\n## ")
	if !found {
		return "", errors.New("it needs a section Summary, and another after it")
	}
	return before + heading + "\n" + text + "\n## " + after, nil
}

// replaceHeadlines replaces the first rows of the table in the README's section Figures. Further rows stay.
func replaceHeadlines(page, rows string) (string, error) {
	table := regexp.MustCompile(fmt.Sprintf(`(?s:\n## Figures\n.*?)\|---\|---\|\n((?:\|.*\n){%d})`, strings.Count(rows, "\n")))
	at := table.FindStringSubmatchIndex(page)
	if at == nil {
		return "", errors.New("it needs a section Figures with a table")
	}
	return page[:at[2]] + rows + page[at[3]:], nil
}
