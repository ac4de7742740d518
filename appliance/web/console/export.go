package console

import (
	"net/url"

	"gatehouse/appliance/base/problem"
	"gatehouse/ui"
)

const (
	exportPath  = "/console/sessions/export"
	exportTitle = "Export"
)

func (v *requestContext) exportPage(in url.Values) *ui.Export {
	return &ui.Export{Form: newForm(), SessionFilter: filterView(in), Purposes: purposeOptions(in.Get("purpose")), MayAudit: v.mayOpen("exportLog"),
		Separators: selectOption(in.Get("separator"), ui.Option{Value: "comma", Text: "Comma"}, ui.Option{Value: "semicolon", Text: "Semicolon"})}
}

func (v *requestContext) showExport() error {
	return v.render(exportTitle, v.exportPage(v.r.URL.Query()))
}

func (v *requestContext) exportSessions() error {
	in, separator := v.r.PostForm, ','
	if in.Get("separator") == "semicolon" {
		separator = ';'
	}
	q, err := parseFilter(in)
	if err == nil && v.requirePurpose(in.Get("purpose")) != nil {
		err = problem.New(problem.BadValue, "choose the purpose of the export").WithField("purpose")
	}
	if err == nil {
		err = v.ExportSessions(v.w, v.r, v.who, q, separator)
	}
	if err != nil {
		return &formError{exportTitle, v.exportPage(in), err}
	}
	return nil
}
