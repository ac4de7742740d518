package console

import (
	"cmp"
	"context"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/reporting"
	"gatehouse/ui"
)

// kycReportForm returns the download form for the page at path.
func kycReportForm(path, purpose string) *ui.KYCReportForm {
	return &ui.KYCReportForm{Action: path + "/report", Purpose: purpose}
}

func (v *requestContext) downloadSessionReport() error {
	return v.sendKYCReport(v.Reporting.OfSession, v.r.PathValue("session"))
}

func (v *requestContext) downloadCustomerReport() error {
	return v.sendKYCReport(v.Reporting.OfSubject, v.r.PathValue("subject"))
}

func (v *requestContext) sendKYCReport(produce func(context.Context, access.Caller, string, reporting.Format) (*reporting.File, error), of string) error {
	if err := v.requirePurpose(v.r.PostForm.Get("purpose")); err != nil {
		return err
	}
	return v.SendReport(v.w, v.r, func(ctx context.Context) (*reporting.File, error) {
		return produce(ctx, v.who, of, v.reportFormat())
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
