package customerfile

import (
	"context"
	"fmt"
	"time"

	"gatehouse/appliance/kyc/table"
	"gatehouse/store/textfile"
)

// countFrom is the number of rows at which a file's others are counted before more are kept. Smaller files are read only once.
const countFrom = 20_000

// checkRowCount refuses a workbook or a decoded text with too many rows. It keeps none of them, since each takes about 1 kB.
func checkRowCount(ctx context.Context, name string, content []byte, o Options, now time.Time) error {
	rows := 0
	o.Survey = nil
	o.Encoding = textfile.UTF8
	o.Cells = func(_ int, cells []string) {
		if rows != MaxCustomers || totalLabelAt(cells) < 0 {
			rows++
		}
	}
	if _, err := Read(ctx, name, content, o, now); rows <= MaxCustomers {
		return err
	}
	return &table.Error{File: name, Err: fmt.Errorf("%w: it has more than %d customers; split it", table.ErrTooLarge, MaxCustomers)}
}
