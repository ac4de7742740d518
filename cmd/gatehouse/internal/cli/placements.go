package cli

import (
	"fmt"
	"io"
	"math"
	"text/tabwriter"

	"gatehouse/appliance/api"
)

// WritePlacements writes the table of where the models run.
func WritePlacements(w io.Writer, rows []api.ModelPlacement) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "  model\tdevice\tprecision\tms single\tms per picture\tbatch\tagreement\tplaced\twhy")
	for _, p := range rows {
		measured, placed := "-\t-\t-\t-", "no"
		if m := p.Measured; m != nil { // Agreement is rounded down, so that it never seems to meet a limit that it missed.
			measured = fmt.Sprintf("%.2f\t%.2f\t%d\t%.6f", m.SingleMs, m.PerPictureMs, m.Batch, math.Floor(m.Agreement*1e6)/1e6)
		}
		if p.Placed {
			placed = "yes"
		}
		fmt.Fprintf(table, "  %s\t%s\t%s\t%s\t%s\t%s\n", OneLine(p.Model), OneLine(p.Device), OneLine(p.Precision), measured, placed, OneLine(p.Why))
	}
	table.Flush()
}
