package kyc

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"gatehouse/appliance/base/usertext"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/table"
	"gatehouse/cmd/gatehouse/internal/archive"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// sortBadRows puts the rows about fraud first, because those people can be approved until they are imported.
func sortBadRows(rows []customerfile.BadRow) {
	rank := func(b customerfile.BadRow) int {
		if b.Fraud {
			return 0
		}
		return 1
	}
	slices.SortFunc(rows, func(a, b customerfile.BadRow) int { return cmp.Or(rank(a)-rank(b), a.Line-b.Line) })
}

// describeBadRow returns a row's line and problem.
func describeBadRow(b customerfile.BadRow) string {
	return fmt.Sprintf("line %d: %s", b.Line, b.Problem)
}

// writeBadRows writes the rows that were left out as the file has them, each after its problem, and returns the path. It
// overwrites nothing, because a person may be correcting an earlier one.
func writeBadRows(ctx context.Context, dir string, file *archive.File, bad []customerfile.BadRow) (string, error) {
	sortBadRows(bad)
	at := map[int]int{}
	for i, b := range bad {
		at[b.Line] = i + 1
	}
	skip := 0
	if table.HeaderKey(file.Header[0]) == customerfile.ProblemColumn {
		skip = 1
	}
	rows := make([][]string, 1+len(bad))
	rows[0] = append([]string{customerfile.ProblemColumn}, file.Header[skip:]...)
	err := file.EachRow(ctx, func(line int, cells []string) {
		i := at[line]
		if i == 0 {
			return
		}
		problem := describeBadRow(bad[i-1])
		if bad[i-1].Fraud {
			problem = "FRAUD, " + problem
		}
		rows[i] = append([]string{problem}, cells[skip:]...)
		if file.IsWorkbook { // its rows end with their last value
			rows[i] = append(rows[i], make([]string, max(0, len(rows[0])-len(rows[i])))...)
		}
	})
	var b bytes.Buffer
	b.WriteString("\ufeff") // or Excel reads the file in the local code page
	if err := cmp.Or(err, usertext.NewCSVWriter(&b, ',').WriteAll(rows)); err != nil {
		return "", err
	}
	path := filepath.Join(dir, "bad-rows.csv")
	for n := 2; ; n++ {
		if _, err := os.Lstat(path); err != nil {
			break
		}
		if had, err := cli.ReadSmall(path, int64(b.Len())); err == nil && bytes.Equal(had, b.Bytes()) {
			return path, nil
		}
		path = filepath.Join(dir, fmt.Sprintf("bad-rows-%d.csv", n))
	}
	out, err := cli.NewPrivateFile(path, false)
	if err != nil {
		return "", err
	}
	defer out.Discard()
	return path, out.Commit(b.Bytes())
}
