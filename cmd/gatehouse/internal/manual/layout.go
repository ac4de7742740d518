package manual

import (
	"io"
	"os"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/sys/unix"
)

const (
	pipeWidth = 80  // fits any pager
	maxWidth  = 120 // longer lines are hard to read
)

var (
	lineStart = regexp.MustCompile(`^ *([-*] |\d+\. )?`)
	// word keeps short code in one piece, so that a command can be copied.
	word = regexp.MustCompile("(?:`[^`]{0,60}`|`[^` ]*|[^` ])+")
)

// terminalWidth returns the width to which text for w is wrapped.
func terminalWidth(w io.Writer) int {
	if f, ok := w.(*os.File); ok {
		if size, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ); err == nil && size.Col > 0 {
			return min(int(size.Col), maxWidth)
		}
	}
	return pipeWidth
}

// layOut wraps Markdown to a width, and turns each row of a table into a paragraph. Code and headings stay as they are.
func layOut(markdown string, width int) string {
	var (
		w      strings.Builder
		head   []string // of the current table
		inCode bool
	)
	lines := strings.Split(strings.TrimSuffix(markdown, "\n"), "\n")
	for i := 0; i < len(lines); i++ {
		line, text := lines[i], strings.TrimSpace(lines[i])
		switch {
		case strings.HasPrefix(text, "```"):
			inCode = !inCode
			fallthrough
		case inCode, text == "", text[0] == '#':
			head = nil
			w.WriteString(line + "\n")
		case text[0] == '|' && head == nil:
			head = splitRow(text)
			i++ // the rule below the head
		case text[0] == '|':
			if !strings.HasSuffix(w.String(), "\n\n") {
				w.WriteString("\n")
			}
			writeRow(&w, head, splitRow(text), width)
		default:
			for i+1 < len(lines) && continuesParagraph(lines[i+1]) {
				i++
				line += " " + strings.TrimSpace(lines[i])
			}
			start := lineStart.FindString(line)
			wrap(&w, start, strings.Repeat(" ", len(start)), line[len(start):], width)
		}
	}
	return w.String()
}

func continuesParagraph(line string) bool {
	text := strings.TrimSpace(line)
	return text != "" && text[0] != '#' && text[0] != '|' && !strings.HasPrefix(text, "```") && strings.TrimSpace(lineStart.FindString(line)) == ""
}

func splitRow(row string) []string {
	cells := strings.Split(strings.ReplaceAll(strings.TrimSuffix(row[1:], "|"), `\|`, "\x00"), "|")
	for i, cell := range cells {
		cells[i] = strings.ReplaceAll(strings.TrimSpace(cell), "\x00", "|")
	}
	return cells
}

// writeRow writes each cell after the name of its column. The ticked columns share one line.
func writeRow(w *strings.Builder, head, cells []string, width int) {
	var lines, ticked []string
	for i, cell := range cells[:min(len(cells), len(head))] {
		if cell == "✓" {
			ticked = append(ticked, head[i])
		} else if cell != "" {
			lines = append(lines, strings.TrimPrefix(head[i]+": "+cell, ": "))
		}
	}
	if len(ticked) > 0 {
		lines = append(lines, "✓ "+strings.Join(ticked, ", "))
	}
	start := "- "
	for _, line := range lines {
		wrap(w, start, "    ", line, width)
		start = "  "
	}
}

// wrap writes text after start, and continues it on lines that begin with indent.
func wrap(w *strings.Builder, start, indent, text string, width int) {
	line, gap := start, ""
	for _, next := range word.FindAllString(text, -1) {
		if gap != "" && utf8.RuneCountInString(line+gap+next) > width {
			w.WriteString(line + "\n")
			line, gap = indent, ""
		}
		line, gap = line+gap+next, " "
	}
	w.WriteString(line + "\n")
}
