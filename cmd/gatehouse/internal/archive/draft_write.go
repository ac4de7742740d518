package archive

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/table"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/disk"
)

const (
	title = "# How Gatehouse reads your export. Edit it, and give it to 'pilot' and 'customers import' with --mapping.\n"
	// sumLine ends a new mapping, with the digest of the text before it.
	sumLine = "\n# Once edited, this file is only added to. %x\n"
	// maxKey is below the 1,024 characters that YAML allows a key. A longer text is no code.
	maxKey = 100
)

// write adds to the given mapping what it lacks, or else writes a new one into a folder. It returns the name of the file, or ""
// if the folder holds a mapping with edits.
func (d *draft) write(dir string) (name string, err error) {
	name = d.given.name
	text, mode := "", fs.FileMode(0o600)
	if name == "" {
		if name = filepath.Join(dir, MappingFile); isEdited(name) {
			return "", nil
		}
		text, err = withSum(title+render(d.entries, 0)), os.MkdirAll(dir, 0o700)
	} else {
		if text, err = complete(string(d.given.text), d.entries); err == nil && text == string(d.given.text) {
			return name, nil
		}
		info, statErr := os.Stat(name)
		if err = cmp.Or(err, statErr); err == nil {
			mode = info.Mode().Perm()
		}
	}
	if err == nil {
		err = disk.WriteFile(name, []byte(text), mode)
	}
	if err != nil {
		return "", fmt.Errorf("the mapping %s cannot be written: %w", name, cli.UnwrapPathError(err))
	}
	return name, nil
}

func withSum(text string) string {
	sum := sha256.Sum256([]byte(text))
	return text + fmt.Sprintf(sumLine, sum[:4])
}

// isEdited reports whether a file exists, and is not a mapping as it was first written.
func isEdited(name string) bool {
	content, err := cli.ReadText(name, maxMapping)
	if err != nil {
		_, err := os.Lstat(name)
		return err == nil
	}
	text := string(content)
	return text != withSum(text[:max(0, len(text)-len(withSum("")))])
}

// render returns entries as YAML. Those at the top are set apart, and their keys need no quotes.
func render(entries []entry, indent int) string {
	var b strings.Builder
	margin := strings.Repeat(" ", indent)
	for _, e := range entries {
		key := quote(e.key)
		if indent == 0 {
			key = e.key
			b.WriteString("\n")
		}
		if len([]rune(e.key)) > maxKey && e.members == nil {
			continue
		}
		for line := range strings.Lines(e.above) {
			fmt.Fprintf(&b, "%s# %s\n", margin, strings.TrimSuffix(line, "\n"))
		}
		line := strings.TrimSuffix(margin+key+": "+e.value, " ")
		if e.beside != "" {
			line = fmt.Sprintf("%-40s # %s", line, e.beside)
		}
		b.WriteString(line + "\n" + render(e.members, indent+2))
	}
	return b.String()
}

// complete inserts into the text of a mapping the entries that it lacks, and changes none of its lines.
func complete(text string, entries []entry) (string, error) {
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(text), &doc); err != nil {
		return "", err
	}
	lines := slices.Collect(strings.Lines(text))
	after := map[int]string{} // by the number of a line
	addMissing(doc.Content[0], entries, 0, len(lines), after)
	var b strings.Builder
	for i, line := range lines {
		if b.WriteString(line); after[i+1] != "" && !strings.HasSuffix(line, "\n") {
			b.WriteString("\n")
		}
		b.WriteString(after[i+1])
	}
	if strictyaml.Read([]byte(b.String()), &mapping{}).Err() != nil {
		return "", errors.New("nothing can be added to its layout; write one entry in each line, without braces")
	}
	return b.String(), nil
}

// addMissing puts the entries that an object lacks after a line, and does the same for the members of those that it has.
func addMissing(object *yaml.Node, entries []entry, depth, line int, after map[int]string) {
	const valueDepth = 2 // where keys are cells, whose case matters
	fold := table.HeaderKey
	if depth == valueDepth {
		fold = strings.TrimSpace
	}
	at := map[string]int{}
	for i := 0; i < len(object.Content); i += 2 {
		at[fold(object.Content[i].Value)] = i
	}
	var missing []entry
	for _, e := range entries {
		if i, has := at[fold(e.key)]; !has {
			missing = append(missing, e)
		} else if e.members != nil {
			addMissing(object.Content[i+1], e.members, depth+1, object.Content[i].Line, after)
		}
	}
	after[line] += render(missing, object.Column-1)
}
