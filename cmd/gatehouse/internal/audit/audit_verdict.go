package audit

import (
	"fmt"

	"gatehouse/appliance/ops/auditlog/auditor"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// verdictOutput is the printed form of a bundle verdict.
type verdictOutput struct {
	File string `json:"file"`
	*auditor.Outcome
	State         string `json:"state,omitempty"`          // state file that was written
	DisclosedFile string `json:"disclosed_file,omitempty"` // disclosure file that was written
	EvidenceFile  string `json:"evidence_file,omitempty"`  // fork evidence file that was written
	ReportFile    string `json:"report_file,omitempty"`    // report that was written
	SampleFile    string `json:"sample_file,omitempty"`    // page of a sample that was written
}

func (a *verdictOutput) describe() string {
	var w cli.Text
	w.Printf("%s\n\n", a.Headline())
	for _, f := range a.Facts() {
		w.Field(f.Name, f.Value)
	}
	w.NonEmpty("evidence", a.EvidenceFile)
	w.NonEmpty("written to", a.DisclosedFile)
	w.NonEmpty("report", a.ReportFile)
	w.NonEmpty("read it in", a.SampleFile)
	w.FieldIf(a.State != "", "state", "%s: the next bundle begins at %d", a.State, a.To)
	if a.Good {
		a.writeList(&w, "What this does not prove:", a.Notes)
		return w.String()
	}
	w.Printf("\n%s\n", a.Finding.Meaning)
	if a.Next != "" {
		w.Printf("What to do: %s\n", cli.OneLine(a.Next))
	}
	if !a.HasSample {
		w.WriteString("The state file was not updated.\n")
	}
	return w.String()
}

func (a *verdictOutput) writeList(w *cli.Text, heading string, all []string) {
	if len(all) == 0 {
		return
	}
	w.Printf("\n%s\n", heading)
	for _, n := range all {
		w.Printf("  - %s\n", cli.OneLine(n))
	}
}

// saveEvidence writes the evidence of a fork to a new file. A failure does not change the verdict; --json
// prints the evidence too.
func (a *verdictOutput) saveEvidence(c *cli.Call, file string) {
	if a.Evidence == nil {
		return
	}
	if file == "" {
		if file = a.File + ".fork.json"; a.File == "-" {
			file = "bundle.fork.json"
		}
	}
	b, err := a.Evidence.Encode()
	if err == nil {
		err = cli.WriteNew(file, b)
	}
	if err != nil {
		fmt.Fprintf(c.Err, "gatehouse: the evidence cannot be written: %s: %s; name another file with --evidence\n",
			cli.OneLine(file), cli.OneLine(cli.UnwrapPathError(err).Error()))
		return
	}
	a.EvidenceFile = file
}
