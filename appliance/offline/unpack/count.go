package unpack

import (
	"fmt"
	"io"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/tenantfile"
)

// CountSubjects verifies the rest of an export, and counts its subjects as Unpack does. The manifest counts more rows,
// because each version of a screening list has a subject for the sake of its key.
func CountSubjects(r *tenantfile.Reader) (n int, err error) {
	for {
		item, err := r.Next()
		if err == io.EOF {
			return n, nil
		} else if err != nil {
			return 0, err
		}
		if row, ok := item.(tenantfile.Row); ok && row.Table == tenantfile.SubjectsTable {
			clear(row.SubjectKey)
			var u command.Subject
			if proto.Unmarshal(row.Value, &u) != nil {
				return 0, fmt.Errorf("%w: a subject's row cannot be decoded", tenantfile.ErrDamaged)
			}
			if u.List == "" {
				n++
			}
		}
	}
}
