package ui

// ReportFilter selects the range and the branch of the overview and of the reports.
type ReportFilter struct {
	Path, View         string // of the page that the form reloads
	From, To, TimeZone string // as typed
	Presets            []Link
	Branches           []Option
	Range, Compared    string // name the range and the previous period
	Notice             string // says which part of the range was not counted
	Export             string // address of the CSV file
}

// Overview is the page with the main figures of a range.
type Overview struct {
	ReportFilter
	Alarms   []Alarm
	Backlog  []Stat // the open cases, which do not depend on the range
	Stats    []Stat
	Volume   *Chart
	Glances  []Glance
	Rankings []Ranking
	ByBranch *Table
	MayStart bool // the user may start a verification
}

func (*Overview) template() string { return "overview" }

// Reports is the page with all figures on one topic.
type Reports struct {
	ReportFilter
	Tabs     []Link
	Stats    []Stat
	Charts   []Chart
	Rankings []Ranking
	Tables   []Table
	Method   string // how the figures are obtained
	// NoTariff is set if costs were asked for but cannot be estimated, and Tariff is the address at which the user may
	// see or set the prices.
	NoTariff bool
	Tariff   *Link

	MayFaces    bool // the user may open the report of changed faces
	MayEvidence bool // the user may download the evidence for an ISO 27001 audit
}

func (*Reports) template() string { return "reports" }

// Stat is a tile with one figure.
type Stat struct {
	Name, Value, Unit string
	Trend             string // see Sparkline
	Change            *Badge // against the previous period; its icon is "up" or "down"
	Note              string
	Address           string // of the page with the details; optional
	Alarming          bool
}

// Glance is one line about a topic that has its own page.
type Glance struct {
	Name, Icon, Detail, Address string
	Badge                       *Badge
}

// Ranking lists counts, the largest first.
type Ranking struct {
	Title, Unit, Empty string
	Colour             int
	Rows               []RankedRow
	More               *Link
}

// RankedRow is a row of a Ranking.
type RankedRow struct {
	Name, Value string
	Before      string  // the value in the previous period; optional
	Width       float64 // of its bar, in per cent
}

// Table is a table of figures with a name for each row.
type Table struct {
	Title, Empty string
	Head         []string
	Rows         []TableRow
	More         *Link
}

// TableRow is a row of a Table.
type TableRow struct {
	Name, Address string // the address is optional
	Cells         []string
}

// Tariff is the form for the prices from which costs are estimated.
type Tariff struct {
	Fields  []TariffField
	MayEdit bool
}

func (*Tariff) template() string { return "tariff" }

// TariffField is a field of the tariff, with its value as typed.
type TariffField struct {
	Name, Label, Hint, Value string
	Mode                     string // the keyboard that a phone shows
	Optional                 bool
}
