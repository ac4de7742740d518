package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/ui"
)

const listEntriesPerPage = 100

// entriesPage shows the entries of a list. A search is posted, because a name must not appear in a URL.
func (v *requestContext) entriesPage() (*ui.Entries, error) {
	l, err := v.Screening.List(v.ctx(), v.who, v.r.PathValue("list"))
	if err != nil {
		return nil, err
	}
	from, err := strconv.ParseUint(cmp.Or(v.r.URL.Query().Get("from"), "0"), 10, 31)
	if err != nil {
		return nil, problem.New(problem.BadValue, "from must be a number").WithField("from")
	}
	p := &ui.Entries{List: l.Name, Text: strings.TrimSpace(v.r.PostForm.Get("text")), Pending: l.Waiting != nil,
		MayEdit: screening.IsEditable(l) && v.mayOpen("changeEntry")}
	page, total, err := v.Screening.Entries(v.ctx(), v.who, l.Name, p.Text, int(from), listEntriesPerPage)
	if err != nil {
		return nil, err
	}
	for _, e := range page {
		p.Entries = append(p.Entries, entryView(e))
	}
	if p.Total = total; p.Text == "" && int(from)+len(page) < total {
		p.Next = fmt.Sprintf("/console/lists/%s/entries?from=%d", l.Name, int(from)+len(page))
	}
	return p, nil
}

func entryView(e *list.Entry) ui.Entry {
	s := screening.Summarise(e)
	join := func(all []string) string { return strings.Join(all, "; ") }
	return ui.Entry{
		ID:            e.ID,
		Name:          s.Name,
		Aliases:       join(s.Names[1:]),
		Births:        ui.Day(join(s.Births)),
		Nationalities: join(s.Nationalities),
		Documents:     join(s.Documents),
		Programs:      join(s.Programs),
		Offices:       join(s.Offices),
		Sanctions:     join(s.Sanctions),
		Remarks:       s.Remarks,
		Until:         ui.Day(s.Until),
	}
}

// entryPage shows the form for a new entry or for one of the latest version, or else the entry of the active version.
func (v *requestContext) entryPage() (*ui.EntryPage, error) {
	l, err := v.Screening.List(v.ctx(), v.who, v.r.PathValue("list"))
	if err != nil {
		return nil, err
	}
	p, fields := &ui.EntryPage{List: l.Name, ID: v.r.URL.Query().Get("id")}, list.EntryFields()
	var cells []string
	switch {
	case !screening.IsEditable(l) || !v.mayOpen("changeEntry"):
	case p.ID == "":
		cells = make([]string, len(fields))
	default:
		if cells, err = v.Screening.EntryCells(v.ctx(), l, p.ID); err != nil {
			return nil, err
		}
	}
	if cells == nil {
		e, err := v.Screening.Entry(v.ctx(), v.who, l.Name, p.ID)
		if err != nil {
			return nil, err
		}
		p.Entry = new(entryView(e))
		return p, nil
	}
	hints := map[string]string{"type": "Person, organisation, vessel or aircraft", "birth_date": "YYYY-MM-DD, or only the year",
		"nationalities": "Codes or words", "category": "PEP, sanctions, adverse media or your own", "valid_until": "YYYY-MM-DD"}
	for _, field := range entryFormFields() {
		p.Cells = append(p.Cells, ui.EntryCell{Name: field, Label: fieldLabel(field), Hint: hints[field], Value: cells[slices.Index(fields, field)]})
	}
	return p, nil
}

func entryFormFields() []string {
	return []string{"name", "reason", "aliases", "type", "birth_date", "nationalities", "documents", "category", "position", "source", "valid_until"}
}

func (v *requestContext) changeEntry() error {
	change := screening.EntryChange{Entry: v.r.URL.Query().Get("id"), Cells: map[string]string{}, Remove: v.r.PostForm.Has("remove")}
	for _, field := range entryFormFields() {
		change.Cells[field] = v.r.PostForm.Get(field)
	}
	l, err := v.Screening.ChangeEntry(v.ctx(), v.who, v.r.PathValue("list"), change, v.idem)
	if l.GetWaiting() == nil {
		return v.leadTo("/console/lists/"+l.GetName(), "list-same", err)
	}
	return v.leadTo("/console/lists/"+l.Name, "list-edited", err)
}
