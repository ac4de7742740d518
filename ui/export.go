package ui

// Export is the page that downloads the verifications as CSV, and leads to the other exports.
type Export struct {
	Form
	SessionFilter
	Purposes, Separators []Option
	MayAudit             bool
}

func (*Export) template() string { return "export" }
