package console

import (
	"cmp"
	"context"

	"gatehouse/appliance/ops/reporting"
	"gatehouse/ui"
)

// kycReportForm returns the download form for the page at path.
func kycReportForm(path, purpose string) *ui.KYCReportForm {
	return &ui.KYCReportForm{Action: path + "/report", Purpose: purpose}
}

// downloadKYCReport sends the report of the session or the customer in the path.
func (v *requestContext) downloadKYCReport() error {
	return v.SendReport(v.w, v.r, func(ctx context.Context) (*reporting.File, error) {
		if of := v.r.PathValue("session"); of != "" {
			return v.Reporting.OfSession(ctx, v.who, of, v.reportFormat())
		}
		return v.Reporting.OfSubject(ctx, v.who, v.r.PathValue("subject"), v.reportFormat())
	})
}

func (v *requestContext) downloadSecurityReport() error {
	return v.SendReport(v.w, v.r, func(ctx context.Context) (*reporting.File, error) {
		return v.Reporting.ISO27001(ctx, v.who, v.reportFormat())
	})
}

// reportFormat returns the format of the button that was pressed.
func (v *requestContext) reportFormat() reporting.Format {
	return cmp.Or(reporting.Format(v.r.PostForm.Get("format")), reporting.PDF)
}
