package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"gatehouse/appliance/api"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/id"
	"gatehouse/store/textfile"
)

// maxErasureListSize holds eight million ids.
const maxErasureListSize = 256 << 20

// erasureList is a list of subjects to erase.
type erasureList struct {
	tenant    string // empty if the list does not say
	announced int    // the number of subjects according to the heading; 0 if it does not say
	subjects  []string
}

func formatErasureList(list *api.TenantErasures) string {
	var w cli.Text
	w.Printf("# tenant %s\n# since %s (export %s)\n# subjects %d\n", cli.OneLine(list.Tenant), cli.FormatTime(list.Since), cli.OneLine(list.Export),
		len(list.Subjects))
	if list.ExpiredOmitted > 0 {
		w.Printf("# left out: %d erased for the reason retention (see --expired)\n", list.ExpiredOmitted)
	}
	for _, subject := range list.Subjects {
		w.WriteString(cli.OneLine(subject) + "\n")
	}
	return w.String()
}

// parseErasureList reads the text or the JSON of 'tenant erasures', or a table with an id in each row. It refuses a list
// with a line that it does not understand, because that line may name somebody who must be erased.
func parseErasureList(b []byte) (*erasureList, error) {
	text, list := textfile.DropMarks(string(textfile.Decode(b))), &erasureList{}
	parse := list.parseLines
	if strings.HasPrefix(strings.TrimSpace(text), "{") {
		parse = list.parseJSON
	}
	if err := parse(text); err != nil {
		return nil, err
	}
	if len(list.subjects) == 0 && list.tenant == "" {
		return nil, errors.New("the file has no ids of subjects: give the output of 'gatehouse tenant erasures'")
	}
	slices.Sort(list.subjects)
	list.subjects = slices.Compact(list.subjects)
	return list, nil
}

func (l *erasureList) parseJSON(text string) error {
	var in api.TenantErasures
	if json.Unmarshal([]byte(text), &in) != nil || id.Check(id.Tenant, in.Tenant) != nil || in.Subjects == nil {
		return errors.New("the JSON is cut off, or is not the output of 'gatehouse tenant erasures --json'")
	}
	if i := slices.IndexFunc(in.Subjects, func(s string) bool { return id.Check(id.Subject, s) != nil }); i >= 0 {
		return fmt.Errorf("subject %d is not an id: correct or remove it", i+1)
	}
	l.tenant, l.subjects = in.Tenant, in.Subjects
	return nil
}

func (l *erasureList) parseLines(text string) error {
	number, rows := 0, 0
	for line := range strings.Lines(strings.ToLower(text)) {
		number++
		fields := strings.FieldsFunc(line, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(",;\"'", r) })
		if len(fields) == 0 {
			continue
		}
		if strings.HasPrefix(fields[0], "#") {
			if err := l.parseComment(fields[1:]); err != nil {
				return fmt.Errorf("line %d %w", number, err)
			}
			continue
		}
		ids := slices.DeleteFunc(fields, func(f string) bool { return !strings.HasPrefix(f, string(id.Subject)+"_") })
		switch rows++; {
		case len(ids) == 0 && rows == 1: // the names of the columns
		case len(ids) != 1 || id.Check(id.Subject, ids[0]) != nil:
			return fmt.Errorf("line %d does not have exactly one valid id of a subject: correct or remove it", number)
		default:
			l.subjects = append(l.subjects, ids[0])
		}
	}
	return nil
}

func (l *erasureList) parseComment(words []string) error {
	switch {
	case len(words) != 2:
	case words[0] == "subjects":
		l.announced, _ = strconv.Atoi(words[1]) // any other text is only a comment
	case words[0] == "tenant" && id.Check(id.Tenant, words[1]) == nil:
		if l.tenant != "" && l.tenant != words[1] {
			return errors.New("names a second tenant: apply each tenant's list on its own")
		}
		l.tenant = words[1]
	}
	return nil
}
