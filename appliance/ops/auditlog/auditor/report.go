package auditor

import (
	"bytes"

	"gatehouse/appliance/ops/auditlog/report"
	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
)

// reportCounter counts a report from the leaves as they are verified. The report inside a bundle is never shown:
// the bank could put anything into it.
type reportCounter struct {
	report *report.Report
	err    error // of the first leaf that is out of place, which also makes the verdict bad
}

// begin is the callback for bundle.Options.Observe.
func (c *reportCounter) begin(origin string, from, to int64) func(*audit.Leaf) {
	c.report = report.New(report.Meta{Origin: origin, From: from, To: to})
	return func(l *audit.Leaf) {
		if c.err == nil {
			c.err = c.report.Add(l)
		}
	}
}

// render returns the report of a good bundle.
func (c *reportCounter) render(v *bundle.Verdict, version string) ([]byte, error) {
	if c.err != nil {
		return nil, c.err
	}
	cluster, tenant, _, err := audit.ParseOrigin(v.Origin)
	if err != nil {
		return nil, err
	}
	limits := report.Limits{Notes: v.Notes, Unverified: v.Unverified}
	if v.Loss != nil {
		limits.Lost = v.Loss.Seen - v.Loss.Kept
	}
	c.report.SetVerified(report.Meta{Origin: v.Origin, Tenant: tenant, Cluster: cluster, From: v.From, To: v.To,
		Start: reportHead(v.Start), End: reportHead(v.End), Nonce: v.Nonce, Anchors: v.Anchors, Version: version, Names: v.Names}, limits)
	var b bytes.Buffer
	err = c.report.Render(&b)
	return b.Bytes(), err
}

func reportHead(c *trust.VerifiedCheckpoint) report.Head {
	if c == nil {
		return report.Head{}
	}
	h := report.Head{Size: c.Size, Root: c.Root.String(), Signed: c.Keys}
	for _, w := range c.Cosigned {
		h.Cosigned = append(h.Cosigned, report.Cosigner{Name: w.Name, At: w.At})
	}
	return h
}
